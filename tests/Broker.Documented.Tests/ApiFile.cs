using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using static Microsoft.CodeAnalysis.SymbolDisplayMemberOptions;
using static Microsoft.CodeAnalysis.SymbolDisplayMiscellaneousOptions;
using static Microsoft.CodeAnalysis.SymbolDisplayParameterOptions;

namespace Broker.Documented.Tests;

/// <summary>Lists the public types and members of an assembly, without those that the compiler generates.</summary>
internal static class ApiFile
{
    private static readonly SymbolDisplayFormat Format = new(
        typeQualificationStyle: SymbolDisplayTypeQualificationStyle.NameAndContainingTypes,
        genericsOptions: SymbolDisplayGenericsOptions.IncludeTypeParameters
            | SymbolDisplayGenericsOptions.IncludeTypeConstraints | SymbolDisplayGenericsOptions.IncludeVariance,
        memberOptions: IncludeParameters | SymbolDisplayMemberOptions.IncludeType | IncludeConstantValue
            | SymbolDisplayMemberOptions.IncludeModifiers,
        parameterOptions: SymbolDisplayParameterOptions.IncludeType | IncludeName | IncludeDefaultValue
            | SymbolDisplayParameterOptions.IncludeModifiers | IncludeExtensionThis,
        delegateStyle: SymbolDisplayDelegateStyle.NameAndSignature,
        extensionMethodStyle: SymbolDisplayExtensionMethodStyle.StaticMethod,
        propertyStyle: SymbolDisplayPropertyStyle.ShowReadWriteDescriptor,
        miscellaneousOptions: UseSpecialTypes | IncludeNullableReferenceTypeModifier | AllowDefaultLiteral);

    private static readonly SymbolDisplayFormat Declaration =
        Format.WithKindOptions(SymbolDisplayKindOptions.IncludeTypeKeyword);

    private static readonly Compilation Packages = CSharpCompilation.Create("Api", null, FrozenProgram.References);

    /// <summary>Empty if nothing is public.</summary>
    public static string Of(string assembly) => string.Join('\n',
        from type in TypesIn(Packages.SourceModule.ReferencedAssemblySymbols.Single(each => each.Name == assembly)
            .GlobalNamespace).OrderBy(each => $"{each.ContainingNamespace} {each}", StringComparer.Ordinal)
        group type by $"{type.ContainingNamespace}" into types
        select $"namespace {types.Key}\n{string.Concat(types.SelectMany(LinesOf).Select(line => line + '\n'))}");

    private static IEnumerable<INamedTypeSymbol> TypesIn(INamespaceOrTypeSymbol parent) =>
        parent.GetMembers().Where(IsListed).SelectMany(member => member switch
        {
            INamedTypeSymbol type => TypesIn(type).Prepend(type),
            INamespaceSymbol inner => TypesIn(inner),
            _ => [],
        });

    private static IEnumerable<string> LinesOf(INamedTypeSymbol type)
    {
        string[] bases =
        [
            .. from each in type.Interfaces.Prepend(type.BaseType)
               where each is { SpecialType: SpecialType.None or SpecialType.System_IDisposable }
               where IsListed(each) && each.Name is not ("IEquatable" or "ISerializable")
               select each.ToDisplayString(Format),
        ];
        yield return $"  {type.ToDisplayString(Declaration)}{(bases is [] ? "" : " : ")}{string.Join(", ", bases)}";

        IEnumerable<string> members =
            from member in type.GetMembers().Where(IsListed).OrderBy(each => each.Name, StringComparer.Ordinal)
            where member is not (ITypeSymbol or IMethodSymbol { AssociatedSymbol: not null } or { IsOverride: true })
            where type.TypeKind != TypeKind.Delegate && !(type.IsValueType && member.IsImplicitlyDeclared)
            select $"    {member.ToDisplayString(Format)}";
        foreach (string member in members)
            yield return member;
    }

    private static bool IsListed(ISymbol symbol) =>
        symbol.DeclaredAccessibility is Accessibility.Public or Accessibility.Protected
            or Accessibility.ProtectedOrInternal
        && !symbol.GetAttributes().Any(each => each.AttributeClass?.Name == "CompilerGeneratedAttribute");
}
