from django.core.management.base import BaseCommand
from django.db.models import Count, Sum

from shop.models import Note


class Command(BaseCommand):
    help = "Prints how many notes and words there are."

    def handle(self, *args, **options):
        totals = Note.objects.aggregate(notes=Count("id"), words=Sum("words", default=0))
        self.stdout.write("{notes} notes with {words} words".format(**totals))
