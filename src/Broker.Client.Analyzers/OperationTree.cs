using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Broker.Client.Analyzers;

/// <summary>Navigates the compiler's operations.</summary>
internal static class OperationTree
{
    public static IEnumerable<IOperation> Ancestors(this IOperation operation)
    {
        for (IOperation? parent = operation.Parent; parent is not null; parent = parent.Parent)
            yield return parent;
    }

    /// <summary>The body of the enclosing member, or the top-level statements.</summary>
    public static IOperation Root(this IOperation operation) => operation.Ancestors().LastOrDefault() ?? operation;

    public static bool IsFunction(this IOperation operation) =>
        operation is IAnonymousFunctionOperation or ILocalFunctionOperation or IMethodBodyBaseOperation;

    public static bool Contains(this IOperation outer, IOperation inner) =>
        outer.Syntax.Span.Contains(inner.Syntax.Span);

    public static bool Follows(this IOperation later, IOperation earlier) =>
        later.Syntax.SpanStart >= earlier.Syntax.Span.End;

    public static IEnumerable<IInvocationOperation> Calls(this IOperation operation) =>
        operation.DescendantsAndSelf().OfType<IInvocationOperation>();

    public static IOperation Unconverted(this IOperation operation) => operation switch
    {
        IConversionOperation conversion => conversion.Operand.Unconverted(),
        IConditionalAccessInstanceOperation => operation.Ancestors().OfType<IConditionalAccessOperation>()
            .First(access => access.WhenNotNull.Descendants().Contains(operation)).Operation,
        _ => operation,
    };

    /// <summary>The instance, or the first argument of a static or extension method.</summary>
    public static IOperation? Receiver(this IInvocationOperation call) =>
        (call.Instance ?? call.Argument(0))?.Unconverted();

    public static IOperation? Argument(this IInvocationOperation call, int ordinal) =>
        call.Arguments.FirstOrDefault(argument => argument.Parameter?.Ordinal == ordinal)?.Value;

    /// <summary>The call of which an expression or a lambda is the instance or an argument.</summary>
    public static IInvocationOperation? PassedTo(this IOperation operation) => operation.Ancestors()
        .FirstOrDefault(each => each is not (IConversionOperation or IDelegateCreationOperation or IArgumentOperation))
        as IInvocationOperation;

    public static bool IsIn(this ISymbol symbol, string outerNamespace) =>
        $"{symbol.ContainingNamespace}.".StartsWith($"{outerNamespace}.", StringComparison.Ordinal);

    public static bool IsSdk(this ISymbol symbol) =>
        symbol.ContainingAssembly?.Name is "Broker.Client" or "Broker.Client.Hosting";

    public static bool IsSdk(this IInvocationOperation call, string type, string method) =>
        call.TargetMethod.Name == method && call.TargetMethod.ContainingType.Name == type && call.TargetMethod.IsSdk();

    public static bool Is(this ISymbol? symbol, ISymbol? other) => symbol is not null
        && SymbolEqualityComparer.Default.Equals(symbol.OriginalDefinition, other?.OriginalDefinition);
}
