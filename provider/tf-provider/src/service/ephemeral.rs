//! Opens, renews and closes ephemeral resources.

use tf_provider_protocol::tfplugin5::{
    close_ephemeral_resource, open_ephemeral_resource, renew_ephemeral_resource,
};

use super::convert::encode_diagnostics;
use super::rpc::run_guarded;
use super::{Service, convert, unknown_type};
use crate::diagnostics::Diagnostics;
use crate::erased::ErasedEphemeralResource;
use crate::provider::Provider;

impl<P: Provider> Service<P> {
    pub(super) fn ephemeral_resource(
        &self,
        type_name: &str,
    ) -> Result<&dyn ErasedEphemeralResource<P::ProviderData>, Diagnostics> {
        let resource = self
            .types
            .ephemeral_resources
            .get(type_name)
            .map(AsRef::as_ref);
        resource.ok_or_else(|| unknown_type("ephemeral resource", type_name))
    }

    pub(super) async fn open(
        &self,
        request: open_ephemeral_resource::Request,
    ) -> open_ephemeral_resource::Response {
        let type_name = request.type_name;
        let open = async {
            let resource = self.ephemeral_resource(&type_name)?;
            let config = convert::decode_value(request.config, resource.block())?;
            let ((result, lease), warnings) = resource
                .open(self.request_context(&type_name)?, config)
                .await?;
            Ok((
                convert::encode_value(&result, &resource.block().ty())?,
                lease,
                warnings,
            ))
        };
        match run_guarded(
            &format!("Opening the ephemeral resource `{type_name}`"),
            open,
        )
        .await
        {
            Ok((result, lease, warnings)) => open_ephemeral_resource::Response {
                diagnostics: encode_diagnostics::<P>(warnings),
                renew_at: lease.renew_at.map(Into::into),
                result: Some(result),
                private: Some(lease.private),
                deferred: None,
            },
            Err(errors) => open_ephemeral_resource::Response {
                diagnostics: encode_diagnostics::<P>(errors),
                ..Default::default()
            },
        }
    }

    pub(super) async fn renew(
        &self,
        request: renew_ephemeral_resource::Request,
    ) -> renew_ephemeral_resource::Response {
        let type_name = request.type_name;
        let private = request.private.unwrap_or_default();
        let renew = async {
            let resource = self.ephemeral_resource(&type_name)?;
            resource
                .renew(self.request_context(&type_name)?, private.clone())
                .await
        };
        match run_guarded(
            &format!("Renewing the ephemeral resource `{type_name}`"),
            renew,
        )
        .await
        {
            Ok((lease, warnings)) => renew_ephemeral_resource::Response {
                diagnostics: encode_diagnostics::<P>(warnings),
                renew_at: lease.renew_at.map(Into::into),
                private: Some(lease.private),
            },
            // OpenTofu closes the resource with the private data of the last renewal, even if that
            // failed.
            Err(errors) => renew_ephemeral_resource::Response {
                diagnostics: encode_diagnostics::<P>(errors),
                renew_at: None,
                private: Some(private),
            },
        }
    }

    pub(super) async fn close(
        &self,
        request: close_ephemeral_resource::Request,
    ) -> close_ephemeral_resource::Response {
        let type_name = request.type_name;
        let private = request.private.unwrap_or_default();
        let close = async {
            let resource = self.ephemeral_resource(&type_name)?;
            let ((), warnings) = resource
                .close(self.request_context(&type_name)?, private)
                .await?;
            Ok(warnings)
        };
        let (Ok(diagnostics) | Err(diagnostics)) = run_guarded(
            &format!("Closing the ephemeral resource `{type_name}`"),
            close,
        )
        .await;
        close_ephemeral_resource::Response {
            diagnostics: encode_diagnostics::<P>(diagnostics),
        }
    }
}
