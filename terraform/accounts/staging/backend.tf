# `flux inferadb init staging` writes the backend into this file. Without one, the state is a local file.
