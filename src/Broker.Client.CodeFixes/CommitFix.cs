using Broker.Client.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;
using Microsoft.CodeAnalysis.Text;

namespace Broker.Client.CodeFixes;

/// <summary>Turns automatic offsets off, and commits or stores them where the buffered records are finished.</summary>
internal static class CommitFix
{
    public static Fix? AfterOperator(IInvocationOperation call)
    {
        if (RecordStreams.BufferedRead(call) is not { } read || Withholds(call))
            return null;
        if (call.TargetMethod.Name == "Chunk")
        {
            return BatchFix.LoopOver(call) is { } loop
                ? Commit(read, LastStatement(new(loop.Body, loop.Locals, read)))
                : null;
        }

        if (TaskResults.Outermost(call).Parent is not IAwaitOperation result
            || !call.TargetMethod.Name.StartsWith("To", StringComparison.Ordinal))
        {
            return null;
        }

        if (result.PassedTo() is { } save && TaskResults.Outermost(save).Parent is IAwaitOperation saved
            && !Deferrals.IsBuffer(save.TargetMethod))
        {
            return Commit(read, saved.Parent as IExpressionStatementOperation);
        }

        if (BatchFix.LoopOver(result) is { } each)
            return LastStatement(new(each.Body, each.Locals, read)) is null ? null : Commit(read, each);
        return TaskResults.Outermost(result).Parent?.Parent is IVariableDeclaratorOperation page
            ? Commit(read, LastStatement(new(page.Ancestors().OfType<IBlockOperation>().First(), [page.Symbol], read)))
            : null;
    }

    /// <summary>For a loop that fills one list, awaits its processing, and clears it.</summary>
    public static Fix? AfterClear(IInvocationOperation add)
    {
        if (OnlyDeferral(add) is not { Read: { } read, Body.Parent: IForEachLoopOperation loop } scope
            || add.Ancestors().OfType<ILoopOperation>().First() != loop || Withholds(loop.Collection)
            || add.Receiver().Variable() is not ILocalSymbol list)
        {
            return null;
        }

        IOperation? clear = scope.Body.Calls().FirstOrDefault(call =>
            call.Follows(add) && call.TargetMethod.Name == "Clear" && list.Is(call.Receiver().Variable()))?.Parent;
        return clear?.Parent is IBlockOperation block && block.Descendants().OfType<IAwaitOperation>().Any()
            ? Commit(read, LastStatement(new(block, [list], read)))
            : null;
    }

    /// <summary>For a local channel with one writer, and one reader that finishes the records in order.</summary>
    public static Fix? InChannelReader(IInvocationOperation write)
    {
        if (write.TargetMethod.ContainingType.Name != "ChannelWriter" || OnlyDeferral(write)?.Read is not { } read
            || read.TargetMethod.Name is "ConsumeNextBatchAsync" or "TransformAsync"
            || Deferrals.BufferOf(write) is not ILocalReferenceOperation channel || !KeepsEveryRecord(channel, write))
        {
            return null;
        }

        IInvocationOperation?[] others = [.. write.UsesOf(channel.Local).Select(use => use.Parent!.PassedTo())
            .Where(call => call != write && call?.TargetMethod.Name is not ("Complete" or "TryComplete"))];
        if (others.Length != 1 || others[0] is not { TargetMethod.Name: "ReadAllAsync" } reader
            || BatchFix.LoopOver(reader) is not { Locals.Length: 1 } loop || !loop.Ancestors().All(RunsOnce)
            || loop is not { Syntax: ForEachStatementSyntax { Identifier: var record } }
            || !loop.Locals[0].Type.IsSdk()
            || LastStatement(new(loop.Body, loop.Locals, read)) is not { } last
            || TurnOff("AutoStoreOffsets", read) is not { } option)
        {
            return null;
        }

        string store = $"{read.Receiver()!.Syntax}.StoreOffset({record}.Partition, {record}.Offset + 1);";
        return new("Store offsets in the channel's reader", option, Fix.After(last.Syntax, store));
    }

    // Whether an operator may have read a record without returning all of it. A commit would include that record.
    private static bool Withholds(IOperation? sequence) => sequence?.Origin() is not IInvocationOperation step
        || step.TargetMethod.Name is "SelectMany" or "TakeWhile" or "Zip" or "Concat"
        || (!step.TargetMethod.IsSdk() && Withholds(step.Receiver()));

    private static ProcessingScope? OnlyDeferral(IInvocationOperation call) =>
        Deferrals.ScopeOf(call) is { } scope && scope.Body.Calls().Count(each => Deferrals.Defers(each, scope)) == 1
            ? scope
            : null;

    private static bool KeepsEveryRecord(IOperation channel, IInvocationOperation write) => channel.Origin() switch
    {
        IInvocationOperation { TargetMethod.Name: "CreateUnbounded" } => true,
        IInvocationOperation { TargetMethod.Name: "CreateBounded" } create =>
            write.TargetMethod.Name == "WriteAsync" && !TaskResults.IsDropped(write)
            && create.Argument(0)?.Origin()
                is (IObjectCreationOperation or { Type.SpecialType: SpecialType.System_Int32 }) and var options
            && CommitMode.Setting(options, "FullMode") is null or IFieldReferenceOperation { Field.Name: "Wait" },
        _ => false,
    };

    private static bool RunsOnce(IOperation outer) => outer is not (ILoopOperation or ILocalFunctionOperation)
        && (outer is not IAnonymousFunctionOperation || (outer.PassedTo() is { } run && TaskResults.IsTaskRun(run)));

    /// <summary>The statement after which the scope's records are finished. Null if they may outlive it.</summary>
    private static IOperation? LastStatement(ProcessingScope scope)
    {
        bool escapes = scope.Body.Descendants().Any(each => each switch
        {
            IInvocationOperation call => Deferrals.Defers(call, scope),
            IReturnOperation { IsImplicit: false } => scope.Carries(each),
            ISimpleAssignmentOperation { Parent: IExpressionStatementOperation } write =>
                !scope.Declares(write.Target.Variable()) && scope.Carries(write.Value),

            // A writer flushes when it is disposed, which would be after the commit.
            IUsingDeclarationOperation =>
                each.Parent == scope.Body && !each.Calls().Any(one => one.TargetMethod.IsSdk()),
            ITryOperation { Catches.Length: > 0 } => true,
            _ => false,
        });
        return escapes ? null
            : scope.Body is not IBlockOperation block ? scope.Body
            : block.Operations.LastOrDefault(each => each is not ILocalFunctionOperation && !IsExit(each));
    }

    private static bool IsExit(IOperation statement) => statement switch
    {
        IBranchOperation or IReturnOperation => true,
        IBlockOperation { Operations.Length: 1 } block => IsExit(block.Operations[0]),
        IConditionalOperation { WhenFalse: null } branch => IsExit(branch.WhenTrue) && !branch.Calls().Any(),
        _ => false,
    };

    private static Fix? Commit(IInvocationOperation read, IOperation? last)
    {
        // If the consumer is read again after a failure, the next commit includes the failed records.
        IOperation consumer = read.Receiver()!;
        IOperation[] around = [.. read.Ancestors().TakeWhile(outer => !outer.Contains(consumer.Origin()))];
        if (last is null || TurnOff("AutoCommit", read) is not { } option || around.Any(OperationTree.IsFunction)
            || around.SkipWhile(outer => outer is not ITryOperation).Any(outer => outer is ILoopOperation))
        {
            return null;
        }

        const string Title = "Commit after processing";
        int commits = CommitMode.CallsOn(consumer).Count(name => name == "CommitAsync");
        return commits == 0 ? new(Title, option, Fix.After(last.Syntax, $"await {consumer.Syntax}.CommitAsync();"))
            : commits == 1 && last is IExpressionStatementOperation && last.Calls().Any(Sends.IsCommit)
                ? new(Title, option)
                : null;
    }

    /// <summary>Null unless the consumer is a local that nothing else reads: that would no longer commit.</summary>
    private static TextChange? TurnOff(string name, IInvocationOperation read)
    {
        if (read.Receiver() is not ILocalReferenceOperation consumer
            || CommitMode.OptionsOf(consumer) is not { } options
            || !consumer.Sources().All(creation => creation.Contains(options))
            || read.UsesOf(consumer.Local).Any(use => use != consumer
                && (use.PassedTo()?.TargetMethod ?? use.Parent.Variable())?.ContainingType.Name
                    is not ("IConsumerControl" or "IAsyncDisposable" or "IDisposable")))
        {
            return null;
        }

        if (CommitMode.Setting(options, name) is { } value)
            return new(value.Syntax.Span, "false");
        if (CommitMode.InitializerOf(options)?.Initializers.LastOrDefault() is { } last)
            return Fix.Insert(last.Syntax.Span.End, $", {name} = false");
        string operand = options.Variable() is null ? $"({options.Syntax})" : $"{options.Syntax}";
        return new(options.Syntax.Span, $"{operand} with {{ {name} = false }}");
    }
}
