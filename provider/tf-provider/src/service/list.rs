//! Answers `terraform query`: a list resource finds IDs, and the managed resource imports them.

use futures_util::{StreamExt, stream};
use tf_provider_protocol::tfplugin5::DynamicValue;
use tf_provider_protocol::tfplugin5::list_resource::{Event, Request};

use super::convert::encode_diagnostics;
use super::{Service, convert, unknown_type};
use crate::cty::Cty;
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::erased::ErasedListResource;
use crate::provider::Provider;
use crate::transform::without_sensitive;

/// Terraform's default for `-parallelism`.
const CONCURRENT_IMPORTS: usize = 10;

impl<P: Provider> Service<P> {
    /// Returns a list resource and its configuration, in which the block `config` can be absent.
    pub(super) fn list_config(
        &self,
        type_name: &str,
        config: Option<DynamicValue>,
    ) -> Result<(&dyn ErasedListResource<P::ProviderData>, Cty), Diagnostics> {
        let list = self.types.list_resources.get(type_name);
        let list = list.ok_or_else(|| unknown_type("list resource", type_name))?;
        let config = match convert::decode_value(config, list.block())? {
            Cty::Null => list.block().empty(),
            config => config,
        };
        Ok((list.as_ref(), config))
    }

    pub(super) async fn list(&self, request: Request) -> Result<Vec<Event>, Diagnostics> {
        let type_name = request.type_name.as_str();
        let (list, config) = self.list_config(type_name, request.config)?;
        let (mut ids, mut warnings) = list.list(self.request_context(type_name)?, config).await?;
        let limit = usize::try_from(request.limit).unwrap_or(usize::MAX);
        if ids.len() > limit {
            warnings.push(
                Diagnostic::warning("The list is incomplete").detail(format!(
                    "It shows {limit} of {} `{type_name}`. Increase `limit` in the `list` block.",
                    ids.len()
                )),
            );
            ids.truncate(limit);
        }
        let found: Vec<_> = stream::iter(ids)
            .map(|id| self.describe(type_name, id, request.include_resource_object))
            .buffered(CONCURRENT_IMPORTS)
            .collect()
            .await;
        let mut events = Vec::new();
        for result in found {
            let (event, diagnostics) = result?;
            events.extend(event);
            warnings.extend(diagnostics);
        }
        // Terraform stops reading at the limit, so the warnings come first.
        if !warnings.is_empty() {
            events.insert(0, diagnostics_event::<P>(warnings));
        }
        Ok(events)
    }

    /// Returns the result for one resource, if it can be imported, and warnings.
    async fn describe(
        &self,
        type_name: &str,
        id: String,
        includes_state: bool,
    ) -> Result<(Option<Event>, Diagnostics), Diagnostics> {
        let resource = self.resource(type_name)?;
        let cx = self.request_context(type_name)?;
        let stop = cx.stop.clone();
        let mut found = resource.import(cx, id.clone()).await;
        let mut diagnostics = found.diagnostics;
        if includes_state && !diagnostics.has_errors() {
            let cx = self.request_context(type_name)?;
            let read = resource.read(cx, found.state, found.private).await;
            found.state = read.state;
            diagnostics.extend(read.diagnostics);
        }
        if diagnostics.has_errors() {
            if stop.is_cancelled() {
                return Err(diagnostics);
            }
            let warning = Diagnostic::warning(format!("`{id}` is not listed")).detail(format!(
                "It exists, but cannot be imported.\n\n{diagnostics}"
            ));
            return Ok((None, warning.into()));
        }
        // It was deleted meanwhile.
        if found.state.is_null() {
            return Ok((None, diagnostics));
        }
        let state = without_sensitive(resource.block(), &found.state);
        let event = Event {
            identity: self.identity(type_name, &state),
            display_name: id,
            resource_object: includes_state
                .then(|| convert::encode_value(&state, &resource.block().ty()))
                .transpose()?,
            diagnostic: Vec::new(),
        };
        Ok((Some(event), diagnostics))
    }
}

/// Returns an event without a resource.
pub(super) fn diagnostics_event<P: Provider>(diagnostics: Diagnostics) -> Event {
    Event {
        diagnostic: encode_diagnostics::<P>(diagnostics),
        ..Event::default()
    }
}
