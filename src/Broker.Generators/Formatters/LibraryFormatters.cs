using Microsoft.CodeAnalysis;

namespace Broker.Generators.Formatters;

/// <summary>Selects the formatters that MessagePack ships for primitives, enums and collections.</summary>
internal static class LibraryFormatters
{
    /// <summary>Expressions for the formatters of a type and its type arguments. None for other types.</summary>
    public static IEnumerable<string> For(ITypeSymbol type) => type switch
    {
        { SpecialType: SpecialType.System_String } => ["NullableStringFormatter.Instance"],
        { SpecialType: >= SpecialType.System_Boolean and <= SpecialType.System_Double }
            or { Name: "Guid" or "TimeSpan" or "DateTime" or "DateTimeOffset" } => [$"{type.Name}Formatter.Instance"],
        { TypeKind: TypeKind.Enum } => [$"new GenericEnumFormatter<{FormatterEmitter.Name(type)}>()"],
        IArrayTypeSymbol { ElementType.SpecialType: SpecialType.System_Byte } => ["ByteArrayFormatter.Instance"],
        IArrayTypeSymbol array => Generic("Array", [array.ElementType]),
        INamedTypeSymbol { IsGenericType: true, TypeKind: TypeKind.Interface } generic =>
            Generic("Interface" + generic.Name.Substring(1), generic.TypeArguments),
        INamedTypeSymbol { IsGenericType: true } generic => Generic(generic.Name, generic.TypeArguments),
        _ => [],
    };

    private static IEnumerable<string> Generic(string name, IReadOnlyList<ITypeSymbol> arguments) =>
        arguments.SelectMany(For)
            .Append($"new {name}Formatter<{string.Join(", ", arguments.Select(FormatterEmitter.Name))}>()");
}
