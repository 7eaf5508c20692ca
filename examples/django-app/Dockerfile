FROM docker.io/library/python:3.15-slim
RUN pip install --no-cache-dir 'django~=6.1' dj-database-url gunicorn psycopg2-binary
COPY . /app
WORKDIR /app
ENV DJANGO_SETTINGS_MODULE=shop.settings PYTHONPATH=/app
USER 1000
CMD ["python3", "-m", "gunicorn", "--bind=:8000", "--threads=16", "django.core.wsgi:get_wsgi_application()"]
