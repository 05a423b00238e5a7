using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Broker.Client.Analyzers;

/// <summary>Decides whether a consumer commits what it has read without being asked.</summary>
internal static class CommitMode
{
    /// <summary>
    /// Options that are out of sight count as the defaults, unless the file manages the consumer's offsets itself.
    /// </summary>
    public static bool IsAutomatic(IInvocationOperation read)
    {
        if (read.Receiver() is not { } consumer)
            return false;
        IOperation origin = consumer.Origin();
        bool?[] modes = [.. origin.Sources().DefaultIfEmpty(origin).Select(each => Commits(OptionsOf(each)))];
        if (modes.Contains(true) || !modes.Contains(null))
            return modes.Contains(true);
        return read.TargetMethod.Name != "ReadUntilAsync" && !CallsOn(consumer)
            .Any(name => name is "StoreOffset" or "CommitAsync" or "BeginTransactionAsync" or "AssignAsync");
    }

    /// <summary>The argument of the <c>CreateConsumer</c> call that created a consumer, if it is in sight.</summary>
    public static IOperation? OptionsOf(IOperation consumer) =>
        consumer.Origin() is IInvocationOperation { TargetMethod.Name: "CreateConsumer" } create
        && create.TargetMethod.IsSdk() ? create.Argument(0)?.Unconverted() : null;

    /// <summary>The names of the methods that the file calls on a consumer, or passes it to.</summary>
    public static IEnumerable<string?> CallsOn(IOperation consumer) =>
        consumer.UsesOf(consumer.Variable()).Select(use => use.PassedTo()?.TargetMethod.Name);

    /// <summary>The value that an object initializer or a <c>with</c> expression gives to an option.</summary>
    public static IOperation? Setting(IOperation options, string name) =>
        InitializerOf(options)?.Initializers.OfType<IAssignmentOperation>()
            .FirstOrDefault(assignment => assignment.Target.Variable()?.Name == name)?.Value;

    public static IObjectOrCollectionInitializerOperation? InitializerOf(IOperation options) =>
        (options as IObjectCreationOperation)?.Initializer ?? (options as IWithOperation)?.Initializer;

    // Null if it depends on options that are out of sight.
    private static bool? Commits(IOperation? options)
    {
        if (options is null)
            return null;
        List<IOperation> layers = [options.Origin()];
        while (layers.Count < Variables.MaxDepth && layers.Last() is IWithOperation copy)
            layers.Add(copy.Operand.Origin());
        if (MayBeOff("AutoCommit") || MayBeOff("AutoStoreOffsets"))
            return false;
        return layers.Last() is IObjectCreationOperation or IDefaultValueOperation or ILiteralOperation
            ? Effective("GroupId") is { ConstantValue: not { HasValue: true, Value: null } }
            : null;

        bool MayBeOff(string name) => Effective(name) is { ConstantValue.Value: not true };

        IOperation? Effective(string name) =>
            layers.Select(layer => Setting(layer, name)).FirstOrDefault(value => value is not null);
    }
}
