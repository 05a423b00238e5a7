using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Broker.Client.Analyzers;

/// <summary>Finds calls that leave a record in a channel, a collection or a task that outlives its scope.</summary>
internal static class Deferrals
{
    /// <summary>The scope whose record this call defers, or null.</summary>
    public static ProcessingScope? ScopeOf(IInvocationOperation call) =>
        MayDefer(call) && ProcessingScope.Around(call) is { } scope && Defers(call, scope) ? scope : null;

    public static bool Defers(IInvocationOperation call, ProcessingScope scope)
    {
        // A list of results is the end of the work, but a channel leads to another stage.
        bool isStage = call.TargetMethod.ContainingType?.Name == "ChannelWriter";
        if (!MayDefer(call) || !call.Arguments.Any(each => scope.Carries(each, isStage)) || IsFinishedHere(call, scope))
            return false;
        if (!IsBuffer(call.TargetMethod))
            return true;
        ISymbol? buffer = BufferOf(call).Variable();
        return !scope.Declares(buffer) && !IsDrained(buffer, call, scope);
    }

    public static bool IsBuffer(IMethodSymbol method) => (method.ContainingType?.Name, method.Name) switch
    {
        ("ChannelWriter", "WriteAsync" or "TryWrite")
            or ("DataflowBlock" or "ActionBlock", "Post" or "SendAsync")
            or ("List" or "ICollection" or "Collection" or "LinkedList", "Add" or "AddRange" or "AddLast")
            or ("BlockingCollection" or "ConcurrentBag", "Add" or "TryAdd")
            or ("Queue" or "ConcurrentQueue" or "PriorityQueue", "Enqueue")
            or ("Stack" or "ConcurrentStack", "Push") => method.IsIn("System"),
        _ => false,
    };

    public static IOperation? BufferOf(IInvocationOperation call) =>
        call.Receiver() is IPropertyReferenceOperation part && part.Property.IsIn("System")
            ? part.Instance
            : call.Receiver();

    private static bool MayDefer(IInvocationOperation call) => !call.IsImplicit
        && (IsBuffer(call.TargetMethod)
            || call.TargetMethod is { IsAsync: true, ReturnsVoid: true }
                or { Name: "QueueUserWorkItem" or "UnsafeQueueUserWorkItem" }
            || (call.Type.IsTask() && TaskResults.IsDropped(call) && !IsWrapped(call)));

    // The Task.Run around it is reported instead.
    private static bool IsWrapped(IInvocationOperation call) =>
        TaskResults.Outermost(call).Calls().Any(other => other != call && TaskResults.IsTaskRun(other));

    // The scope waits for a completion source, or has processed the record on this path, and only keeps a copy.
    private static bool IsFinishedHere(IInvocationOperation call, ProcessingScope scope) =>
        scope.Body.Descendants().Any(each => each switch
        {
            IPropertyReferenceOperation { Property.ContainingType.Name: "TaskCompletionSource" } => each.Follows(call),
            IExpressionStatementOperation { Operation: IAwaitOperation wait } =>
                each.Parent!.Contains(call) && !each.Contains(call) && scope.Carries(wait.Operation)
                && !wait.Calls().Any(other => other.TargetMethod.IsIn("System")),
            _ => false,
        });

    // A buffer that every iteration clears or awaits is only reused.
    private static bool IsDrained(ISymbol? buffer, IInvocationOperation call, ProcessingScope scope) =>
        scope.Body.ChildOperations.TakeWhile(statement => !(statement.Follows(call) && Skips(statement)))
            .Where(statement => statement is not IConditionalOperation && !statement.Contains(call))
            .SelectMany(OperationTree.Calls)
            .Any(other => other.TargetMethod.Name is "Clear" or "WhenAll" or "Dequeue" or "TryDequeue"
                && buffer.Is(other.Receiver().Variable()));

    private static bool Skips(IOperation statement) => statement is IConditionalOperation
        && statement.Descendants().Any(each => each is IBranchOperation or IReturnOperation);
}
