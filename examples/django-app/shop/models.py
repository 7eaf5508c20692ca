from django.db import models


class Note(models.Model):
    key = models.TextField(unique=True)
    text = models.TextField()
    words = models.IntegerField(null=True)
