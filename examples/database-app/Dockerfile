# The client library comes from the cluster. It needs glibc, so do not use Alpine.
FROM docker.io/library/python:3.15-slim
# The bindings have the version of the cluster.
RUN pip install --no-cache-dir foundationdb==7.3.79
COPY app.py /app.py
USER 65532
CMD ["python", "/app.py"]
