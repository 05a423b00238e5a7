using Broker.Chaos.Clients;
using Broker.Chaos.Histories;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Workloads.Metadata;

/// <summary>Creates one topic after the other, and deletes each when all that is in it has been read.</summary>
internal sealed class TopicOwner(Stage stage, string name, ValueCounter values, KnownOffsets known) : IAsyncDisposable
{
    private const int FirstPartitions = 2;
    private const int MostPartitions = 4;
    private const double ChanceToShout = 0.3;

    private readonly AdminProcess _admin = new(stage);
    private int _names;

    /// <summary>The topic that lives now; null where time was over before there was one.</summary>
    public TopicLife? Living { get; private set; }

    /// <summary>Creates a topic: under the last one's name, if nothing can be on its way to that any more.</summary>
    public async Task CreateAsync(CancellationToken until)
    {
        string topic = Living is { HasDoubts: false } last ? last.Name : NextName();
        Living = null;
        while (!until.IsCancellationRequested)
        {
            Keys keys = new([.. Enumerable.Range(0, FirstPartitions).Select(partition => NewKey(topic, partition))]);
            OperationType outcome = await _admin.DoAsync(Functions.Create, keys, async admin =>
            {
                await admin.CreateTopicAsync(topic, stage.TopicWith(FirstPartitions));
                return keys;
            });
            if (outcome == OperationType.Ok)
            {
                Living = new TopicLife(topic, keys.All);
                return;
            }

            topic = NextName();
            await Task.Delay(stage.Pause, until);
        }
    }

    /// <summary>Adds a partition while others send to the topic.</summary>
    public async Task ExtendAsync()
    {
        TopicLife topic = Living!;
        int partitions = topic.Keys.Length;
        if (partitions == MostPartitions || topic.HasDoubts)
        {
            return;
        }

        Keys added = new([NewKey(topic.Name, partitions)]);
        if (await _admin.DoAsync(Functions.Extend, added, async admin =>
            {
                await admin.AddPartitionsAsync(topic.Name, partitions + 1);
                return added;
            }) == OperationType.Ok)
        {
            topic.Extend(added.All[0]);
        }
        else
        {
            topic.Doubt();
        }
    }

    /// <summary>Reads all that is in the topic, deletes it, and creates the next one.</summary>
    public async Task RenewAsync(Random dice, CancellationToken until)
    {
        TopicLife topic = Living!;
        await topic.CloseAsync();
        if (!await ReadBackAsync(until))
        {
            topic.Open();
            return;
        }

        using CancellationTokenSource deleted = new();
        Task shouting = dice.NextDouble() < ChanceToShout ? ShoutAsync(topic, deleted.Token) : Task.CompletedTask;
        Keys keys = new(topic.Keys);
        if (await _admin.DoAsync(Functions.Delete, keys, async admin =>
            {
                await admin.DeleteTopicAsync(topic.Name);
                return keys;
            }) != OperationType.Ok)
        {
            topic.Doubt();
        }

        await deleted.CancelAsync();
        await shouting;
        await CreateAsync(until);
    }

    public ValueTask DisposeAsync() => _admin.DisposeAsync();

    private async Task<bool> ReadBackAsync(CancellationToken until)
    {
        try
        {
            return await FinalReads.RunAsync(stage, known.Of(Living!.Keys), until);
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>
    /// Goes on sending to a topic that is being deleted. Nobody has to find any of that, so it is not written down.
    /// </summary>
    private async Task ShoutAsync(TopicLife topic, CancellationToken until)
    {
        topic.Doubt();
        while (!until.IsCancellationRequested)
        {
            try
            {
                await using IRecordWriter writer = await stage.Library.CreateWriterAsync();
                while (!until.IsCancellationRequested)
                {
                    await writer.SendAsync(stage.Keys[topic.Keys[0]], values.Next());
                }
            }
            catch (Exception failure) when (failure is RefusedException or InDoubtException)
            {
                // The topic is gone, or who led it.
                await Task.Delay(stage.Pause, CancellationToken.None);
            }
        }
    }

    private int NewKey(string topic, int partition) => stage.Keys.Renew(new TopicPartition(topic, partition));

    private string NextName() => $"{name}-{++_names}";
}
