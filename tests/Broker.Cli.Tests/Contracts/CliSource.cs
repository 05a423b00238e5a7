using System.Text.Json.Serialization.Metadata;
using Broker.Cli.Output;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace Broker.Cli.Tests.Contracts;

/// <summary>An expression, and the arguments of the calls that led to it.</summary>
internal sealed record Bound(IOperation Operation, IReadOnlyDictionary<string, Bound> Arguments)
{
    public Bound(IOperation operation)
        : this(operation, new Dictionary<string, Bound>())
    {
    }

    public Bound At(IOperation other) => this with { Operation = other };
}

/// <summary>The compiler's view of the CLI: which code a command reaches, and where a value comes from.</summary>
internal sealed class CliSource
{
    private readonly CSharpCompilation _compilation;
    private readonly Dictionary<SyntaxTree, SemanticModel> _models = [];

    public CliSource()
    {
        // Stands in for what the SDK and the JSON source generator add.
        IEnumerable<string> typeInfos =
            from property in typeof(JsonTypes).GetProperties()
            where property.PropertyType.IsAssignableTo(typeof(JsonTypeInfo))
            let type = property.PropertyType.GenericTypeArguments[0]
            where !type.IsGenericType
            select $"public System.Text.Json.Serialization.Metadata.JsonTypeInfo<{type}> {property.Name};";
        string generated = $$"""
            global using System; global using System.Collections.Generic; global using System.IO;
            global using System.Linq; global using System.Net.Http; global using System.Threading;
            global using System.Threading.Tasks;
            namespace Broker.Cli.Output;
            partial class JsonTypes { public static JsonTypes Default; {{string.Concat(typeInfos)}} }
            """;
        IEnumerable<SyntaxTree> trees = Checkout.Sources("src/Broker.Cli")
            .Append("src/Broker.Chaos/Reports/VerdictJson.cs")
            .Select(path => CSharpSyntaxTree.ParseText(Checkout.Read(path), path: path));
        IEnumerable<MetadataReference> references =
            from path in $"{AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")}".Split(Path.PathSeparator)
            where Path.GetFileName(path) is not ("broker.dll" or "Broker.Cli.Tests.dll")
            select MetadataReference.CreateFromFile(path);
        _compilation = CSharpCompilation.Create(
            "broker", [.. trees, CSharpSyntaxTree.ParseText(generated)], references);
    }

    /// <summary>That JSON is no command's output, and the contract of the settings covers its keys.</summary>
    public static bool WritesConfigFiles(SyntaxTree tree) => Path.GetFileName(tree.FilePath) == "SettingsJson.cs";

    /// <summary>Every <c>["name"] = value</c> on a JSON node.</summary>
    public IEnumerable<SyntaxNode> JsonAssignments() =>
        from tree in _compilation.SyntaxTrees
        where !WritesConfigFiles(tree)
        from assignment in tree.GetRoot().DescendantNodes().OfType<AssignmentExpressionSyntax>()
        where assignment.Left is ImplicitElementAccessSyntax or ElementAccessExpressionSyntax
        where ModelOf(assignment).GetTypeInfo(assignment).Type?.Name == "JsonNode"
        where ModelOf(assignment).GetSymbolInfo(assignment.Left).Symbol?.ContainingType.Name != "Dictionary"
        select assignment;

    /// <summary>The bodies of a class and its base classes, and of all that they call.</summary>
    public IEnumerable<IOperation> Reachable(Type type)
    {
        Queue<ISymbol> pending = [];
        for (INamedTypeSymbol? at = _compilation.Assembly.GetTypeByMetadataName(type.FullName!); at is not null;
            at = at.BaseType)
        {
            foreach (IMethodSymbol method in at.GetMembers().OfType<IMethodSymbol>())
                pending.Enqueue(method);
        }

        HashSet<ISymbol> seen = new(SymbolEqualityComparer.Default);
        while (pending.TryDequeue(out ISymbol? member))
        {
            if (member.ContainingType.Name == nameof(Json) || !seen.Add(member) || BodyOf(member) is not { } body)
                continue;
            yield return body;
            foreach (IOperation use in body.Descendants())
            {
                if (((use as IInvocationOperation)?.TargetMethod ?? (use as IMemberReferenceOperation)?.Member)
                    is IMethodSymbol called)
                {
                    pending.Enqueue(called);
                }
            }
        }
    }

    /// <summary>The body of a method of the CLI, with its parameters bound to the arguments of a call.</summary>
    public Bound? Enter(Bound call) =>
        call.Operation is IInvocationOperation invocation && BodyOf(invocation.TargetMethod) is { } body
            ? new Bound(body, Bind(call, invocation.Arguments))
            : null;

    /// <summary>Follows branches, variables and calls to the expressions that a value can come from.</summary>
    public IEnumerable<Bound> Origins(Bound value) => Steps(value)?.SelectMany(Origins) ?? [value];

    private static Dictionary<string, Bound> Bind(Bound call, IEnumerable<IArgumentOperation> arguments) =>
        arguments.ToDictionary(argument => argument.Parameter!.Name, argument => call.At(argument.Value));

    // A function yields what it returns, and the members that it adds to a JSON object on the way.
    private static IEnumerable<Bound> Results(Bound body) => body.Operation switch
    {
        IReturnOperation { ReturnedValue: { } result } => [body.At(result)],
        ISimpleAssignmentOperation { Type.Name: "JsonNode" } => [body],
        IAnonymousFunctionOperation or ILocalFunctionOperation => [],
        var other => other.ChildOperations.SelectMany(child => Results(body.At(child))),
    };

    private IEnumerable<Bound>? Steps(Bound value) => value.Operation switch
    {
        { ConstantValue: { HasValue: true, Value: null } } or IThrowOperation => [],
        { ConstantValue.HasValue: true } => null,
        { Type.IsValueType: true } => null,
        IConversionOperation conversion => [value.At(conversion.Operand)],
        IDelegateCreationOperation creation => [value.At(creation.Target)],
        IConditionalOperation choice => [value.At(choice.WhenTrue), value.At(choice.WhenFalse!)],
        ICoalesceOperation choice => [value.At(choice.Value), value.At(choice.WhenNull)],
        ISwitchExpressionOperation choice => choice.Arms.Select(arm => value.At(arm.Value)),
        IConditionalAccessOperation access => [value.At(access.WhenNotNull)],
        IConditionalAccessInstanceOperation instance => [value.At(Receiver(instance))],
        IAnonymousFunctionOperation lambda => Results(value.At(lambda.Body)),
        IMethodReferenceOperation method when BodyOf(method.Method) is { } body => Results(new Bound(body)),
        IInvocationOperation { TargetMethod.Parameters: [{ Type.Name: "IReadOnlyDictionary" }] } => null,
        IInvocationOperation when Enter(value) is { } body => Results(body),
        IParameterReferenceOperation use when value.Arguments.TryGetValue(use.Parameter.Name, out Bound? argument) =>
            [argument],
        ILocalReferenceOperation use when InitializerOf(use.Local) is { } first => [value.At(first)],
        IFieldReferenceOperation use when InitializerOf(use.Field) is { } first => [new Bound(first)],
        IPropertyReferenceOperation { Instance: { } owner } use when InitializerOf(use.Property) is { } first =>
            from origin in Origins(value.At(owner))
            select new Bound(first, Bind(origin, (origin.Operation as IObjectCreationOperation)?.Arguments ?? [])),
        IPropertyReferenceOperation use when BodyOf(use.Property.GetMethod!) is { } body => Results(new Bound(body)),
        _ => null,
    };

    private static IOperation Receiver(IOperation inner) =>
        inner.Parent is IConditionalAccessOperation access && access.WhenNotNull == inner
            ? access.Operation
            : Receiver(inner.Parent!);

    private IOperation? BodyOf(ISymbol method) =>
        method.OriginalDefinition.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax() switch
        {
            LocalFunctionStatementSyntax local => ((ILocalFunctionOperation)OperationOf(local)!).Body,
            BaseMethodDeclarationSyntax declaration => OperationOf(declaration),
            ArrowExpressionClauseSyntax getter => OperationOf(getter),
            _ => null,
        };

    private IOperation? InitializerOf(ISymbol variable) =>
        variable.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax() switch
        {
            VariableDeclaratorSyntax { Initializer: { } first } => OperationOf(first.Value),
            SingleVariableDesignationSyntax { Parent.Parent: IsPatternExpressionSyntax test } =>
                OperationOf(test.Expression),
            PropertyDeclarationSyntax { Initializer: { } first } => OperationOf(first.Value),
            _ => null,
        };

    private IOperation? OperationOf(SyntaxNode node) => ModelOf(node).GetOperation(node);

    private SemanticModel ModelOf(SyntaxNode node) => _models.TryGetValue(node.SyntaxTree, out SemanticModel? model)
        ? model
        : _models[node.SyntaxTree] = _compilation.GetSemanticModel(node.SyntaxTree);
}
