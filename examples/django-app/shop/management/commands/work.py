import time

from django.core.management.base import BaseCommand
from django.db import DatabaseError, connection

from shop.models import Note


class Command(BaseCommand):
    help = "Counts the words of each new note."

    def handle(self, *args, **options):
        while True:
            try:
                for note in Note.objects.filter(words=None)[:100]:
                    note.words = len(note.text.split())
                    note.save(update_fields=["words"])
            except DatabaseError as error:  # as during a switchover
                self.stderr.write(str(error))
                connection.close()
            time.sleep(1)
