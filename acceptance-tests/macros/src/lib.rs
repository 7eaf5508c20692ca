//! The attribute that runs an acceptance test with Terraform and with OpenTofu, on the clouds that
//! fit it.

use proc_macro::TokenStream;
use quote::{format_ident, quote};
use syn::punctuated::Punctuated;
use syn::{Ident, ItemFn, Token, parse_macro_input};

const OPTIONS: [&str; 5] = ["any_cloud", "every_cloud", "docker", "slow", "smoke"];
/// The fields of `clouds::Capabilities` that tests can require.
const CAPABILITIES: &[&str] = &["groups", "zones"];
/// The simulated clouds with their capabilities, the cheapest first. A generated test compares them
/// with the provider's.
const CLOUDS: [(&str, &[&str]); 3] = [
    ("DigitalOcean", &[]),
    ("Gcp", CAPABILITIES),
    ("Aws", CAPABILITIES),
];

/// Turns `async fn NAME(kind: Kind)` into the tests `NAME::terraform` and `NAME::opentofu`.
///
/// These options become a part of their names, by which `cargo xtask test` selects them:
///
/// | option | meaning |
/// | --- | --- |
/// | `docker` | The test needs a Docker engine. |
/// | `slow` | Only `make test-all` runs the test. |
/// | `smoke` | `make test` runs the test with OpenTofu too, on one cloud. |
///
/// A test runs on AWS. One of these options declares it for each simulated cloud instead, such as
/// `NAME::gcp::terraform`. `World::start` then starts that cloud. Add `groups` or `zones` to leave
/// out the clouds without this capability.
///
/// | option | the test is about | `make test` runs it on |
/// | --- | --- | --- |
/// | `every_cloud` | something that each cloud does in its own way | AWS, and with `smoke` all of them |
/// | `any_cloud` | Talos, Kubernetes or Terraform | the cloud whose simulator is the cheapest |
#[proc_macro_attribute]
pub fn acceptance(options: TokenStream, function: TokenStream) -> TokenStream {
    let options = parse_macro_input!(options with Punctuated::<Ident, Token![,]>::parse_terminated);
    let function = parse_macro_input!(function as ItemFn);
    let known = [&OPTIONS, CAPABILITIES].concat();
    if let Some(unknown) = options
        .iter()
        .find(|option| !known.iter().any(|known| *option == known))
    {
        return syn::Error::new(unknown.span(), format!("expected one of {known:?}"))
            .into_compile_error()
            .into();
    }

    let name = &function.sig.ident;
    let has = |wanted: &str| options.iter().any(|option| option == wanted);
    let required: Vec<&str> = CAPABILITIES
        .iter()
        .copied()
        .filter(|capability| has(capability))
        .collect();
    let clouds = CLOUDS
        .iter()
        .filter(|(_, own)| required.iter().all(|it| own.contains(it)))
        .map(|(cloud, _)| *cloud);
    let variants: Vec<(&str, Vec<&str>)> = if has("any_cloud") || has("every_cloud") {
        let variant = |(index, cloud)| {
            let is_slow = has("slow")
                || if has("any_cloud") {
                    index > 0
                } else {
                    cloud != "Aws" && !has("smoke")
                };
            let tier = if is_slow {
                Some("slow")
            } else {
                (has("smoke") && index == 0).then_some("smoke")
            };
            (cloud, [cloud].into_iter().chain(tier).collect())
        };
        clouds.enumerate().map(variant).collect()
    } else {
        vec![(
            "Aws",
            OPTIONS.into_iter().filter(|option| has(option)).collect(),
        )]
    };

    let comparison = (!required.is_empty()).then(|| {
        let required = required
            .iter()
            .map(|capability| format_ident!("{capability}"));
        let all = CLOUDS.map(|(cloud, _)| format_ident!("{cloud}"));
        let selected = CLOUDS.map(|(cloud, _)| variants.iter().any(|(other, _)| *other == cloud));
        quote! {
            #[test]
            fn runs_on_the_capable_clouds() {
                let all = [#(&clouds::ProviderType::#all.descriptor().capabilities),*];
                assert_eq!(all.map(|cloud| #(cloud.#required.is_supported())&&*), [#(#selected),*]);
            }
        }
    });
    let variants = variants.iter().map(|(cloud, modules)| {
        let cloud = format_ident!("{cloud}");
        let parents = modules.iter().map(|_| quote!(super::));
        let body = quote!(#(#parents)* super::#name);
        let [terraform, opentofu] = [quote!(Terraform), quote!(OpenTofu)].map(
            |kind| quote!(crate::harness::world::Cloud::#cloud.run(Box::pin(#body(acceptance_tests::terraform::Kind::#kind)))),
        );
        let tests = quote! {
            #[test]
            #[ignore = "needs Terraform and Python"]
            fn terraform() {
                #terraform;
            }

            #[test]
            #[ignore = "needs OpenTofu and Python"]
            fn opentofu() {
                #opentofu;
            }
        };
        let modules = modules.iter().rev().map(|module| format_ident!("{}", module.to_lowercase()));
        modules.fold(tests, |tests, module| quote!(mod #module { #tests }))
    });
    quote!(#function mod #name { #comparison #(#variants)* }).into()
}
