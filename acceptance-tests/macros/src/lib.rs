//! The attribute that runs an acceptance test with Terraform and with OpenTofu.

use proc_macro::TokenStream;
use quote::{format_ident, quote};
use syn::punctuated::Punctuated;
use syn::{Ident, ItemFn, Token, parse_macro_input};

/// Turns `async fn NAME(kind: Kind)` into the tests `NAME::terraform` and `NAME::opentofu`.
///
/// Each option becomes a part of their names, by which `cargo xtask test` selects them:
///
/// | option | meaning |
/// | --- | --- |
/// | `docker` | The test needs a Docker engine. |
/// | `slow` | Only `make test-all` runs the test. |
/// | `smoke` | `make test` runs the test with OpenTofu too, on AWS or Docker. |
///
/// A test runs on AWS. If it needs only what all simulated clouds have, one of these options declares it for each of them, such
/// as `NAME::digitalocean::terraform`. `World::start` then starts that cloud.
///
/// | option | the test is about | `make test` runs it on |
/// | --- | --- | --- |
/// | `every_cloud` | something that each cloud does in its own way | AWS, and with `smoke` all of them |
/// | `any_cloud` | Talos, Kubernetes or Terraform | DigitalOcean, whose simulator is the cheapest |
#[proc_macro_attribute]
pub fn acceptance(options: TokenStream, function: TokenStream) -> TokenStream {
    let options = parse_macro_input!(options with Punctuated::<Ident, Token![,]>::parse_terminated);
    let function = parse_macro_input!(function as ItemFn);
    if let Some(unknown) = options
        .iter()
        .find(|option| !["any_cloud", "every_cloud", "docker", "slow", "smoke"].iter().any(|known| *option == known))
    {
        return syn::Error::new(unknown.span(), "expected `any_cloud`, `every_cloud`, `docker`, `slow` or `smoke`")
            .into_compile_error()
            .into();
    }

    let name = &function.sig.ident;
    let has = |wanted: &str| options.iter().any(|option| option == wanted);
    let modules: Vec<String> = options.iter().map(Ident::to_string).filter(|option| !option.ends_with("_cloud")).collect();
    let below = |first: &[&str]| first.iter().map(|module| (*module).to_owned()).chain(modules.clone()).collect::<Vec<_>>();
    let variants = if has("any_cloud") || has("every_cloud") {
        let aws = if has("any_cloud") && !has("slow") { below(&["aws", "slow"]) } else { below(&["aws"]) };
        let is_slow = has("slow") || (has("every_cloud") && !has("smoke"));
        let digitalocean = ["digitalocean"].into_iter().chain(is_slow.then_some("slow")).map(str::to_owned).collect();
        vec![(None, aws), (Some(quote!(DigitalOcean)), digitalocean)]
    } else {
        vec![(None, below(&[]))]
    };
    let variants = variants.iter().map(|(cloud, modules)| {
        let parents = modules.iter().map(|_| quote!(super::));
        let body = quote!(#(#parents)* super::#name);
        let [terraform, opentofu] = [quote!(Terraform), quote!(OpenTofu)].map(|kind| {
            let test = quote!(Box::pin(#body(acceptance_tests::terraform::Kind::#kind)));
            cloud.as_ref().map_or(test.clone(), |cloud| quote!(crate::harness::world::Cloud::#cloud.select(#test)))
        });
        let tests = quote! {
            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "needs Terraform and Python"]
            async fn terraform() {
                #terraform.await;
            }

            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "needs OpenTofu and Python"]
            async fn opentofu() {
                #opentofu.await;
            }
        };
        modules.iter().rev().map(|module| format_ident!("{module}")).fold(tests, |tests, module| quote!(mod #module { #tests }))
    });
    quote!(#function mod #name { #(#variants)* }).into()
}
