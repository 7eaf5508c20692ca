from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("shop", "0001_initial")]
    operations = [
        migrations.RunSQL("SELECT pg_sleep(20)"),  # long enough for a pod that does not wait
        migrations.AddField("note", "release", models.TextField(null=True)),
    ]
