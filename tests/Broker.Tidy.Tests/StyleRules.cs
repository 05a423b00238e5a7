using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Broker.Tidy.Tests;

/// <summary>
/// The style rules of .editorconfig, checked on syntax alone. The SDK's analyzers for them can only run together with
/// all other style analyzers, which takes as long as compiling the solution.
/// </summary>
internal static class StyleRules
{
    public static readonly string[] Ids = ["IDE0040", "IDE0065", "IDE0161", "IDE1006"];

    public static IEnumerable<(SyntaxNode Node, string Advice)> Check(SyntaxNode unit) =>
        from node in unit.DescendantNodes(each => each is not (StatementSyntax or ExpressionSyntax))
        let advice = node switch
        {
            MemberDeclarationSyntax member when LacksAccessibility(member) => "IDE0040: state its accessibility",
            UsingDirectiveSyntax { Parent: BaseNamespaceDeclarationSyntax } => "IDE0065: move it above the namespace",
            NamespaceDeclarationSyntax { Parent: CompilationUnitSyntax { Members.Count: 1 } } =>
                "IDE0161: use a file-scoped namespace",
            VariableDeclaratorSyntax { Parent.Parent: FieldDeclarationSyntax field } variable
                when !IsWellNamed(field.Modifiers, variable.Identifier.ValueText) =>
                "IDE1006: name a private field _likeThis, or LikeThis if it is const or static readonly",
            _ => null,
        }
        where advice is not null
        select (node, advice);

    private static bool LacksAccessibility(MemberDeclarationSyntax member) =>
        !member.Modifiers.Any(each => SyntaxFacts.IsAccessibilityModifier(each.Kind()) || each.Text == "file")
        && member switch
        {
            { Parent: InterfaceDeclarationSyntax } => false,
            BaseTypeDeclarationSyntax type => type.Identifier.Text != "", // An extension block has no name.
            MethodDeclarationSyntax method =>
                method.ExplicitInterfaceSpecifier is null && !method.Modifiers.Any(SyntaxKind.PartialKeyword),
            BasePropertyDeclarationSyntax property => property.ExplicitInterfaceSpecifier is null,
            ConstructorDeclarationSyntax => !member.Modifiers.Any(SyntaxKind.StaticKeyword),
            _ => member is BaseFieldDeclarationSyntax or DelegateDeclarationSyntax,
        };

    private static bool IsWellNamed(SyntaxTokenList modifiers, string name) =>
        !modifiers.Any(SyntaxKind.PrivateKeyword) || modifiers.Any(SyntaxKind.ProtectedKeyword)
        || (modifiers.Any(SyntaxKind.ConstKeyword)
            || (modifiers.Any(SyntaxKind.StaticKeyword) && modifiers.Any(SyntaxKind.ReadOnlyKeyword))
                ? char.IsUpper(name[0])
                : name is ['_', not '_' and var first, ..] && !char.IsUpper(first));
}
