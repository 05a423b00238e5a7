using Broker.Generators.Formatters;
using Microsoft.CodeAnalysis;

namespace Broker.Generators;

/// <summary>
/// Generates <c>GeneratedFormatters.All</c>: MessagePack formatters for the project's <c>[MessagePackObject]</c>
/// records, its <c>[Union]</c> types and their members. MessagePack's own resolvers emit code at run time, which
/// Native AOT cannot do. The encoded bytes are the same.
/// </summary>
[Generator(LanguageNames.CSharp)]
public sealed class FormatterGenerator : IIncrementalGenerator
{
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        IncrementalValuesProvider<FormatterSource> records = context.SyntaxProvider.ForAttributeWithMetadataName(
            "MessagePack.MessagePackObjectAttribute",
            static (_, _) => true,
            static (found, _) => FormatterEmitter.Record((INamedTypeSymbol)found.TargetSymbol));
        IncrementalValuesProvider<FormatterSource> unions = context.SyntaxProvider.ForAttributeWithMetadataName(
            "MessagePack.UnionAttribute",
            static (_, _) => true,
            static (found, _) => FormatterEmitter.Union((INamedTypeSymbol)found.TargetSymbol, found.Attributes));
        context.RegisterSourceOutput(records.Collect().Combine(unions.Collect()), static (output, found) =>
        {
            if (!found.Left.IsEmpty)
                output.AddSource("GeneratedFormatters.g.cs", FormatterEmitter.File([.. found.Left, .. found.Right]));
        });
    }
}
