using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Broker.Client.Analyzers;

/// <summary>Decides whether anything waits for the result of a send.</summary>
internal static class Sends
{
    public static bool IsSend(IInvocationOperation call) =>
        call.TargetMethod.Name is "SendAsync" or "SendBatchAsync" or "PostAsync" or "EnqueueAsync"
        && call.TargetMethod.ContainingType.Name is "IBrokerProducer" or "Producer" && call.TargetMethod.IsSdk();

    /// <summary>A flush reports only the failures of posted records, and a transaction's commit reports all.</summary>
    public static bool IsUnawaited(IInvocationOperation send) =>
        (TaskResults.IsDropped(send) || TaskResults.IsCollectedButUnread(send) || IsInDroppedTask(send))
        && !IsMockCheck(send)
        && !send.Root().Calls().Any(call => call.Follows(send)
            && (IsPost(send) ? Flushes(call, send) : call.IsSdk("IBrokerTransaction", "CommitAsync")));

    /// <summary>Why a posted record is not flushed in time, or null.</summary>
    public static string? MissingFlush(IInvocationOperation post)
    {
        if (!IsPost(post))
            return null;
        ProcessingScope? scope = ProcessingScope.Around(post);
        if (scope is { AwaitsPosts: true })
            return null;
        IOperation body = scope?.Body ?? post.Ancestors().FirstOrDefault(OperationTree.IsFunction) ?? post;
        IInvocationOperation? next = body.Calls().FirstOrDefault(call => call.Follows(post)
            && (Flushes(call, post) || (IsCommit(call) && ReadsBefore(body, post, scope))));
        bool isCommitted = next is null ? scope is { CommitsAutomatically: true } : IsCommit(next);
        if (isCommitted && scope?.Declares(Producer(post).Variable()) != true)
            return "its input is committed without a flush";
        return IsAbandoned(post) ? "this producer is never flushed or disposed" : null;
    }

    public static bool IsCommit(IInvocationOperation call) =>
        call.IsSdk("IConsumerControl", "CommitAsync") || call.IsSdk("IConsumerControl", "StoreOffset");

    private static bool IsPost(IInvocationOperation send) => send.TargetMethod.Name == "PostAsync";

    // A post that precedes every read, as in a test's setup, does not stem from the committed records.
    private static bool ReadsBefore(IOperation body, IInvocationOperation post, ProcessingScope? scope) =>
        scope is not null || body.Calls().Any(call => post.Follows(call)
            && call.TargetMethod.Name is "ReadAsync" or "ReadBatchesAsync" or "ReadUntilAsync" or "ReadAllAsync");

    // A task that loops or catches exceptions is taken for a deliberate background worker.
    private static bool IsInDroppedTask(IInvocationOperation send) =>
        send.Ancestors().FirstOrDefault(outer => outer.IsFunction() || outer is ITryOperation or ILoopOperation)
            ?.PassedTo() is { } run && TaskResults.IsTaskRun(run) && TaskResults.IsDropped(run);

    // NSubstitute's producer.Received().SendAsync(...) sends nothing.
    private static bool IsMockCheck(IInvocationOperation send) =>
        send.Receiver() is IInvocationOperation check && check.TargetMethod.IsIn("NSubstitute");

    // The application's own method may flush if it gets the producer, or if its name suggests it.
    private static bool Flushes(IInvocationOperation call, IInvocationOperation post) =>
        !(call.Type.IsTask() && TaskResults.IsDropped(call)) && (call.TargetMethod.IsSdk()
            ? call.IsSdk("IBrokerTransaction", "CommitAsync")
                || (call.IsSdk("IBrokerProducer", "FlushAsync") && !AreDistinct(Producer(call), Producer(post)))
            : call.Arguments.Any(argument => argument.Value.Variable().Is(post.Receiver().Variable()))
                || (call.TargetMethod.Name.Contains("Flush") && !call.TargetMethod.IsIn("System")));

    private static bool AreDistinct(IOperation one, IOperation other) =>
        IsCreation(one.Origin()) && IsCreation(other.Origin()) && one.Origin().Syntax != other.Origin().Syntax;

    // A view shares the buffer of its producer.
    private static IOperation Producer(IInvocationOperation call) =>
        (call.Receiver()!.Origin() is IInvocationOperation view && view.IsSdk("IBrokerProducer", "As") ? view : call)
            .Receiver()!;

    private static bool IsCreation(IOperation operation) =>
        operation is IInvocationOperation { TargetMethod.Name: "CreateProducer" } call && call.TargetMethod.IsSdk();

    // The producer is created here, and is used for nothing but sends.
    private static bool IsAbandoned(IInvocationOperation post)
    {
        IOperation producer = post.Receiver()!;
        bool isPrivate = producer.Variable() is ILocalSymbol { IsUsing: false } or IFieldSymbol
        {
            DeclaredAccessibility: Accessibility.Private, ContainingType.DeclaringSyntaxReferences.Length: 1,
        };
        return IsCreation(producer) || (isPrivate
            && producer.Sources() is { Count: > 0 } sources && sources.All(IsCreation)
            && post.UsesOf(producer.Variable()).All(use => use.Parent switch
            {
                IInvocationOperation call => IsSend(call) || (call.Type.IsTask() && TaskResults.IsDropped(call)),
                IAssignmentOperation write => write.Target == use && write.Parent is IExpressionStatementOperation,
                _ => false,
            }));
    }
}
