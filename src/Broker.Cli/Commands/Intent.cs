using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands;

/// <summary>The change that a command is about to make.</summary>
/// <param name="Action">Completes "would", as in "delete topic 'orders'".</param>
/// <param name="Validate">Throws if the cluster would refuse the change. It changes nothing.</param>
internal sealed record Intent(string Action, Func<Preflight, Task> Validate)
{
    /// <summary>The change for the broker's review, if it can discard data.</summary>
    public ProposedChange? Change { get; init; }

    /// <summary>The name that accepts a loss of the review; null for a loss that is the command's purpose.</summary>
    public Func<DiscardedData, string?>? NameOfLoss { get; init; }

    /// <summary>For a deletion: only the messages of other resources, which lose their route, need consent.</summary>
    public static Func<DiscardedData, string?> OfSideEffects(string name) =>
        loss => loss.IsSideEffect is true ? name : null;
}
