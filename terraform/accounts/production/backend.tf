# `flux inferadb init production` writes the backend into this file. Without one, the state is a local file.
