//! Container images on a node.

use proto::talos::{common::ContainerdNamespace, machine as wire};

use super::{Client, Error, ErrorKind, node::Retry};

/// Who runs the containers of an image. Each has its own images.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ImageUser {
    /// Kubernetes, for pods.
    Kubernetes,
    /// Talos, for its services, such as the kubelet.
    Talos,
}

impl ImageUser {
    fn namespace(self) -> ContainerdNamespace {
        match self {
            Self::Kubernetes => ContainerdNamespace::NsCri,
            Self::Talos => ContainerdNamespace::NsSystem,
        }
    }
}

impl Client {
    /// Returns the names of the images that the node has.
    pub(super) async fn images(&self, user: ImageUser) -> Result<Vec<String>, Error> {
        // Talos v1.13 deprecates this call, and v1.18 removes it.
        self.machine("ImageList", Retry::Yes, |mut api| async move {
            let request = wire::ImageListRequest {
                namespace: user.namespace().into(),
            };
            let mut stream = api.image_list(self.request(request)).await?.into_inner();
            let mut names = Vec::new();
            while let Some(image) = stream.message().await? {
                names.push(image.name);
            }
            Ok(names)
        })
        .await
    }

    /// Pulls an image unless the node has it. Call it on a client [for silent
    /// calls](Client::for_silent_calls), because the node responds only at the end.
    pub async fn pull_image(&self, image: &str, user: ImageUser) -> Result<(), Error> {
        // Talos v1.13 deprecates this call, and v1.18 removes it.
        const CALL: &str = "ImagePull";
        let namespace = user.namespace();
        let result = self
            .machine(CALL, Retry::Yes, |mut api| {
                let request = wire::ImagePullRequest {
                    namespace: namespace.into(),
                    reference: image.to_owned(),
                };
                async move { Ok(api.image_pull(self.request(request)).await?.into_inner()) }
            })
            .await;
        match result {
            Ok(response) => self.single_message(CALL, response.messages).map(drop),
            // The node pulls it when it starts the container.
            Err(Error {
                kind: ErrorKind::Unimplemented(_),
                ..
            }) => Ok(()),
            Err(error) => Err(error),
        }
    }
}
