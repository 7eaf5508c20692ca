//! The attribute for the async traits of the clouds.
//!
//! The crate `async-trait` gives each reference its own lifetime, in a `where` clause. rustc then
//! proves again for each method that the futures in it are `Send`, which takes a third of a cloud's
//! compile time. Return to that crate once rust-lang/rust#157595 is fixed.

use proc_macro::TokenStream;
use quote::ToTokens as _;
use syn::visit_mut::{self, VisitMut};
use syn::{Block, Item, Lifetime, ReturnType, Signature, Type, parse_macro_input, parse_quote};

/// Lets the `async fn`s of a trait or of its implementation return boxed futures, so that the trait
/// can be used with `dyn`. All elided lifetimes of a method become that of its future.
#[proc_macro_attribute]
pub fn async_trait(_: TokenStream, input: TokenStream) -> TokenStream {
    let mut item = parse_macro_input!(input as Item);
    Methods.visit_item_mut(&mut item);
    item.into_token_stream().into()
}

struct Methods;

impl VisitMut for Methods {
    fn visit_trait_item_fn_mut(&mut self, method: &mut syn::TraitItemFn) {
        box_future(&mut method.sig, method.default.as_mut());
    }

    fn visit_impl_item_fn_mut(&mut self, method: &mut syn::ImplItemFn) {
        box_future(&mut method.sig, Some(&mut method.block));
    }
}

fn box_future(signature: &mut Signature, body: Option<&mut Block>) {
    if signature.asyncness.take().is_none() {
        return;
    }
    ElidedLifetimes.visit_signature_mut(signature);
    signature.generics.params.insert(0, parse_quote!('call));
    let output: Type = match &signature.output {
        ReturnType::Type(_, output) => (**output).clone(),
        ReturnType::Default => parse_quote!(()),
    };
    signature.output = parse_quote! {
        -> ::std::pin::Pin<Box<dyn Future<Output = #output> + Send + 'call>>
    };
    if let Some(body) = body {
        let statements = &body.stmts;
        // The first `return` gives the block its type, so that later results are coerced to it.
        body.stmts = parse_quote! {
            Box::pin(async move {
                if let Some(output) = None::<#output> {
                    return output;
                }
                let output: #output = { #(#statements)* };
                #[allow(unreachable_code, reason = "the body can be an endless loop")]
                output
            })
        };
    }
}

struct ElidedLifetimes;

impl VisitMut for ElidedLifetimes {
    fn visit_receiver_mut(&mut self, receiver: &mut syn::Receiver) {
        if let syn::ReceiverKind::Reference(_, lifetime, _) = &mut receiver.kind {
            lifetime.get_or_insert(parse_quote!('call));
        }
        visit_mut::visit_receiver_mut(self, receiver);
    }

    fn visit_type_reference_mut(&mut self, reference: &mut syn::TypeReference) {
        reference.lifetime.get_or_insert(parse_quote!('call));
        visit_mut::visit_type_reference_mut(self, reference);
    }

    fn visit_lifetime_mut(&mut self, lifetime: &mut Lifetime) {
        if lifetime.ident == "_" {
            *lifetime = parse_quote!('call);
        }
    }

    /// In `Fn(&str)`, each call has its own lifetime.
    fn visit_parenthesized_generic_arguments_mut(
        &mut self,
        _: &mut syn::ParenthesizedGenericArguments,
    ) {
    }
}
