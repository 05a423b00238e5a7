using System.Runtime.CompilerServices;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Broker.Client.Analyzers;

/// <summary>A loop body, callback or hosted handler, at whose end a record or batch counts as processed.</summary>
internal sealed class ProcessingScope(IOperation body, IEnumerable<ISymbol> records, IInvocationOperation? read)
{
    public IOperation Body => body;

    /// <summary>The consumer's call that supplies the records. Null in a hosted handler.</summary>
    public IInvocationOperation? Read => read;

    public bool CommitsAutomatically => read is null
        || read.TargetMethod.Name is "ConsumeNextBatchAsync" or "TransformAsync" || CommitMode.IsAutomatic(read);

    /// <summary>Whether the SDK waits for posted records before it commits.</summary>
    public bool AwaitsPosts => read is null or { TargetMethod.Name: "TransformAsync" };

    public static ProcessingScope? Around(IOperation operation) =>
        operation.Ancestors().Select(Of).FirstOrDefault(scope => scope?.Body.Contains(operation) == true);

    public bool Declares(ISymbol? variable) => variable is ILocalSymbol
        && variable.Locations.Any(location => body.Syntax.Span.Contains(location.SourceSpan));

    /// <summary>Whether an expression holds the record or its value, and not only its key or position.</summary>
    /// <param name="throughResults">Whether the result of an awaited call counts as its arguments do.</param>
    public bool Carries(IOperation expression, bool throughResults = false) =>
        Carries(expression, throughResults, new(SymbolEqualityComparer.Default));

    private bool Carries(IOperation expression, bool throughResults, HashSet<ISymbol> visited)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        bool isResult =
            expression is IAwaitOperation { Parent: not (IExpressionStatementOperation or IReturnOperation) };
        if ((isResult && (!throughResults || expression.Calls().Any(Sends.IsSend)))
            || (expression as IPropertyReferenceOperation)?.Property.Name
                is "Key" or "Offset" or "Partition" or "Timestamp" or "Count" or "Length")
        {
            return false;
        }

        ISymbol? variable = expression.Variable();
        if (records.Any(record => record.Is(variable)))
            return true;
        IEnumerable<IOperation> parts = Declares(variable) && visited.Add(variable!)
            ? expression.Sources().Concat(expression.Ancestors().OfType<IForEachLoopOperation>()
                .Where(loop => loop.Locals.Any(local => local.Is(variable))).Select(loop => loop.Collection))
                .Concat(body.Descendants().OfType<IIsPatternOperation>()
                    .Where(test => test.Syntax.Span.Contains(variable!.Locations[0].SourceSpan)))
            : expression.ChildOperations;
        return parts.Any(part => Carries(part, throughResults, visited));
    }

    private static ProcessingScope? Of(IOperation operation) => operation switch
    {
        IForEachLoopOperation loop when RecordStreams.ReadOf(loop.Collection) is { } source =>
            new(loop.Body, loop.Locals, source),
        IWhileLoopOperation loop
            when loop.Condition?.Calls().FirstOrDefault(call => call.TargetMethod.Name == "MoveNextAsync") is { } next
            && next.Instance.Variable() is { } cursor && RecordStreams.ReadOf(next.Instance) is { } source =>
            new(loop.Body, [cursor], source),
        IAnonymousFunctionOperation lambda when ConsumerCall(lambda) is { } source =>
            new(lambda.Body, lambda.Symbol.Parameters.Take(1), source),
        ILocalFunctionOperation function => OfMethod(function, function.Symbol),
        IMethodBodyOperation when operation.SemanticModel!.GetDeclaredSymbol(operation.Syntax) is IMethodSymbol named =>
            OfMethod(operation, named),
        _ => null,
    };

    private static ProcessingScope? OfMethod(IOperation declaration, IMethodSymbol method)
    {
        if (method.Parameters.Length != 2 || method.Parameters[1].Type.Name != "CancellationToken"
            || declaration.ChildOperations.FirstOrDefault() is not { } block)
        {
            return null;
        }

        bool isHandler = method.ContainingType.AllInterfaces.Where(type => type.IsSdk())
            .SelectMany(type => type.GetMembers("HandleAsync"))
            .Any(member => method.Is(method.ContainingType.FindImplementationForInterfaceMember(member)));
        IInvocationOperation? source = isHandler
            ? null
            : declaration.UsesOf(method).Select(ConsumerCall).FirstOrDefault(call => call is not null);
        return isHandler || source is not null ? new(block, method.Parameters.Take(1), source) : null;
    }

    private static IInvocationOperation? ConsumerCall(IOperation callback) =>
        callback.PassedTo() is { TargetMethod.ContainingType.Name: "ConsumerCallbacks" or "ExactlyOnce" } call
        && call.TargetMethod.IsSdk() ? call : null;
}
