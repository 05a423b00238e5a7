using System.Collections.Immutable;
using Broker.Chaos.Clients;
using Broker.Chaos.Histories;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Workloads.Metadata;

/// <summary>
/// Topics are created, get more partitions, are deleted and created again while clients send to them. What was
/// acknowledged is there as long as its topic lives, and nothing of it in the next topic of that name.
/// </summary>
internal sealed class Topics : IWorkload
{
    private const int Count = 4;
    private const double ChanceToExtend = 0.01;
    private const double ChanceToRenew = 0.02;

    private readonly ValueCounter _values = new();
    private readonly KnownOffsets _known = new();
    private ImmutableArray<TopicOwner> _owners = [];

    public string Name => "topics";

    public async Task PrepareAsync(Stage stage, CancellationToken token)
    {
        _owners =
        [
            .. Enumerable.Range(0, Count).Select(topic => new TopicOwner(stage, $"topic-{topic}", _values, _known)),
        ];
        foreach (TopicOwner owner in _owners)
        {
            await owner.CreateAsync(token);
        }
    }

    public async Task PlayAsync(Stage stage, int client, CancellationToken until)
    {
        Random dice = stage.DiceOf(client);
        await using QueueClient sending = new(stage, _values, _known);
        await stage.TakeTurnsAsync(
            () =>
            {
                double chance = client < Count ? dice.NextDouble() : 1;
                return chance < ChanceToExtend ? _owners[client].ExtendAsync()
                    : chance < ChanceToExtend + ChanceToRenew ? _owners[client].RenewAsync(dice, until)
                    : SendAsync(sending, _owners[dice.Next(Count)].Living, dice);
            },
            until);
    }

    public async Task ReadBackAsync(Stage stage, CancellationToken token)
    {
        await FinalReads.RunAsync(stage, _known.Of(_owners.SelectMany(owner => owner.Living?.Keys ?? [])), token);
        foreach (TopicOwner owner in _owners)
        {
            await owner.DisposeAsync();
        }

        await using AdminProcess looking = new(stage);
        await stage.InsistAsync(
            () => looking.DoAsync(
                Functions.List, new Keys([]), async admin => KeysOf(await admin.ListTopicsAsync(), stage)),
            token);
    }

    private static Keys KeysOf(IEnumerable<TopicDescription> topics, Stage stage) => new(
    [
        .. from topic in topics
           where !topic.IsInternal
           from partition in topic.Partitions
           select stage.Keys.KeyOf(new TopicPartition(topic.Name, partition.Index)),
    ]);

    private static async Task SendAsync(QueueClient sending, TopicLife? topic, Random dice)
    {
        if (topic is null || !topic.TryEnter())
        {
            return;
        }

        try
        {
            OperationType outcome = await sending.SendAsync(topic.Keys[dice.Next(topic.Keys.Length)]);
            if (outcome == OperationType.Info)
            {
                topic.Doubt();
            }
            else if (outcome == OperationType.Fail)
            {
                // Librdkafka does not know yet of a partition that is new. A new client does.
                await sending.DisposeAsync();
            }
        }
        finally
        {
            topic.Leave();
        }
    }
}
