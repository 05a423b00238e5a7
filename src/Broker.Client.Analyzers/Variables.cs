using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace Broker.Client.Analyzers;

/// <summary>Follows locals, parameters, fields and properties within one file.</summary>
internal static class Variables
{
    /// <summary>The most steps for which a value is followed. It also ends cyclic definitions.</summary>
    public const int MaxDepth = 16;

    public static ISymbol? Variable(this IOperation? operation) => operation?.Unconverted() switch
    {
        ILocalReferenceOperation local => local.Local,
        IParameterReferenceOperation parameter => parameter.Parameter,
        IMemberReferenceOperation member => member.Member,
        _ => null,
    };

    /// <summary>The references to a variable or method, and the method's calls, in the operation's file.</summary>
    public static IEnumerable<IOperation> UsesOf(this IOperation context, ISymbol? symbol)
    {
        SemanticModel model = context.SemanticModel!;
        SyntaxNode scope = symbol is ILocalSymbol ? context.Root().Syntax : model.SyntaxTree.GetRoot();
        return scope.DescendantNodes().OfType<SimpleNameSyntax>()
            .Where(name => name.Identifier.ValueText == symbol?.Name && symbol.Is(model.GetSymbolInfo(name).Symbol))
            .Select(name => name.AncestorsAndSelf().Select(node => model.GetOperation(node))
                .FirstOrDefault(operation => operation is not null))
            .OfType<IOperation>();
    }

    /// <summary>The expression that supplies a value, through variables that are assigned in only one place.</summary>
    public static IOperation Origin(this IOperation operation)
    {
        operation = operation.Unconverted();
        for (int depth = 0; depth < MaxDepth && Sources(operation) is { Count: 1 } sources; depth++)
            operation = sources[0];
        return operation;
    }

    /// <summary>What the file assigns or passes to a variable, or returns from a called method, except null.</summary>
    public static List<IOperation> Sources(this IOperation operation)
    {
        SemanticModel model = operation.SemanticModel!;
        ISymbol? symbol = (operation as IInvocationOperation)?.TargetMethod ?? operation.Variable();
        if (symbol?.DeclaringSyntaxReferences.FirstOrDefault(each => each.SyntaxTree == model.SyntaxTree)?.GetSyntax()
            is not { } declaration)
        {
            return [];
        }

        IEnumerable<IOperation?> declared = declaration.ChildNodes().Select(child => child switch
        {
            EqualsValueClauseSyntax initializer => initializer.Value,
            ArrowExpressionClauseSyntax arrow => arrow.Expression,
            BlockSyntax body => (body.Statements.LastOrDefault() as ReturnStatementSyntax)?.Expression,
            _ => null,
        }).OfType<ExpressionSyntax>().Select(value => model.GetOperation(value));
        IEnumerable<IOperation?> assigned = operation.UsesOf(symbol)
            .Select(use => use.Parent is IAssignmentOperation write && write.Target == use ? write.Value : null);
        IEnumerable<IOperation?> passed = symbol is IParameterSymbol parameter
            ? operation.UsesOf(parameter.ContainingSymbol).OfType<IInvocationOperation>()
                .Select(call => call.Argument(parameter.Ordinal))
            : [];
        return [.. declared.Concat(assigned).Concat(passed).OfType<IOperation>().Select(OperationTree.Unconverted)
            .Where(value => value.ConstantValue is not { HasValue: true, Value: null })];
    }
}
