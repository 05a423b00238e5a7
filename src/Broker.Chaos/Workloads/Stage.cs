using System.Collections.Immutable;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;
using Broker.Client;
using Broker.Model;
using Stopwatch = System.Diagnostics.Stopwatch;

namespace Broker.Chaos.Workloads;

/// <summary>What a workload plays on.</summary>
/// <param name="Library">Makes clients.</param>
/// <param name="Recorder">Takes down what they do.</param>
/// <param name="Seed">Decides whatever a client decides by chance.</param>
/// <param name="Pause">The time between the beginnings of two operations of one client.</param>
internal sealed record Stage(IClientLibrary Library, IRecorder Recorder, int Seed, TimeSpan Pause)
{
    private static readonly TimeSpan Insistence = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxLockstepPause = TimeSpan.FromMilliseconds(250);

    public ProcessNumbers Processes { get; } = new();

    public KeyTable Keys { get; init; } = new();

    public OwnedNames Names { get; init; } = new("");

    /// <summary>The settings of new topics. Records are tiny, so only tiny segments roll during a run.</summary>
    public TopicSettings Topics { get; init; } =
        new() { Configs = new Dictionary<string, string?> { ["segment.bytes"] = "8192" } };

    public TopicSettings TopicWith(int partitions) => Topics with { Partitions = partitions };

    public Stage WithTopicConfigs(IReadOnlyDictionary<string, string?> added) =>
        this with { Topics = Topics with { Configs = Topics.Configs.Concat(added).ToDictionary() } };

    /// <summary>A client as the history sees it.</summary>
    public ClientProcess NewProcess() => new(Recorder, Processes);

    /// <summary>Makes a topic, and gives each of its partitions a key.</summary>
    public async Task<ImmutableArray<int>> CreateTopicAsync(string name, int partitions, CancellationToken token)
    {
        await using BrokerClient client = await BrokerClient.ConnectAsync(Library.Connection, token);
        await client.Admin.CreateTopicAsync(name, TopicWith(partitions), token);
        return
        [
            .. Enumerable.Range(0, partitions).Select(partition => Keys.KeyOf(new TopicPartition(name, partition))),
        ];
    }

    /// <summary>
    /// Has a client do one thing after another, not faster than the rate allows, until the token is cancelled.
    /// </summary>
    public async Task TakeTurnsAsync(Func<Task> act, CancellationToken until)
    {
        try
        {
            // At a low rate, clients in lockstep would leave gaps in which a whole fault meets no operation.
            await Task.Delay(Pause > MaxLockstepPause ? Pause * Random.Shared.NextDouble() : Pause, until);
            using PeriodicTimer turns = new(Pause);
            do
            {
                await act();
            }
            while (await turns.WaitForNextTickAsync(until));
        }
        catch (OperationCanceledException) when (until.IsCancellationRequested)
        {
            // The time for clients is over. What it was doing has ended before.
        }
    }

    /// <summary>Has something done again until it is done, but not for ever.</summary>
    public async Task InsistAsync(Func<Task<OperationType>> act, CancellationToken token)
    {
        long started = Stopwatch.GetTimestamp();
        while (await act() != OperationType.Ok && Stopwatch.GetElapsedTime(started) < Insistence)
        {
            await Task.Delay(Pause, token);
        }
    }

    /// <summary>Chance of one client's own, the same for the same seed.</summary>
    public Random DiceOf(int client) => new(unchecked((Seed * 1_000_003) + client));
}
