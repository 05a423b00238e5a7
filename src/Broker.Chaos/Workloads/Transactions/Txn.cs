using System.Collections.Immutable;
using Broker.Chaos.Clients;

namespace Broker.Chaos.Workloads.Transactions;

/// <summary>
/// Transactions of sends and polls, of partitions that each client assigns to itself. One in ten is taken back. What a
/// transaction sent is to be seen once, and all of it or nothing.
/// </summary>
internal sealed class Txn : IWorkload
{
    private const string Topic = "txn";
    private const int Partitions = 4;
    private const int MostSteps = 4;
    private const double ChanceToAssign = 0.02;
    private const double ChanceToTakeBack = 0.1;
    private const double ChanceToPoll = 0.35;

    private readonly ValueCounter _values = new();
    private readonly KnownOffsets _known = new();

    public string Name => "txn";

    public string? ReasonAgainst(IClientLibrary library) => library.LacksTransactions;

    public Task PrepareAsync(Stage stage, CancellationToken token) =>
        stage.CreateTopicAsync(stage.Names.Topic(Topic), Partitions, token);

    public async Task PlayAsync(Stage stage, int client, CancellationToken until)
    {
        Random dice = stage.DiceOf(client);
        await using TxnClient playing = new(stage, $"{stage.Names.Prefix}client-{client}", _values, _known);
        await stage.TakeTurnsAsync(
            () => !playing.IsAssigned || dice.NextDouble() < ChanceToAssign
                ? playing.AssignAsync(stage.Keys.Some(dice))
                : playing.TransactAsync(SomeSteps(dice), dice.NextDouble() >= ChanceToTakeBack),
            until);
    }

    public async Task ReadBackAsync(Stage stage, CancellationToken token)
    {
        await LastWords.SayAsync(stage, stage.Keys.All, _values.Next, _known, token);
        await FinalReads.RunAsync(stage, _known.ToDictionary(), token);
    }

    /// <summary>Of each step the key that is sent to; null for a poll.</summary>
    private static ImmutableArray<int?> SomeSteps(Random dice) =>
    [
        .. Enumerable.Range(0, dice.Next(1, MostSteps + 1))
            .Select(_ => dice.NextDouble() < ChanceToPoll ? (int?)null : dice.Next(Partitions)),
    ];
}
