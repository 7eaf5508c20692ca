from django.http import HttpResponse
from django.shortcuts import get_object_or_404
from django.urls import path

from .models import Note


def ready(request):
    return HttpResponse("ready")


def note(request, key):
    if request.method == "PUT":
        Note.objects.update_or_create(key=key, defaults={"text": request.body.decode(), "words": None})
        return HttpResponse(status=204)
    return HttpResponse(get_object_or_404(Note, key=key).text, content_type="text/plain")


urlpatterns = [path("ready", ready), path("<key>", note)]
