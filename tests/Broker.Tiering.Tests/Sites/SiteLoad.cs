using System.Collections.Concurrent;
using Broker.Client;
using Broker.Model;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.Sites;

/// <summary>An idempotent and a transactional producer and a group's consumer, none of which ever restarts.</summary>
internal sealed class SiteLoad(BrokerClient client) : IAsyncDisposable
{
    public const int Partitions = 3;

    private readonly CancellationTokenSource _stop = new();
    private Task[] _tasks = [];

    /// <summary>The acknowledged keys of the topic "plain".</summary>
    public ConcurrentQueue<string> Sent { get; } = [];

    /// <summary>The committed keys of the topic "ledger". Each is in every partition.</summary>
    public ConcurrentQueue<string> Committed { get; } = [];

    public ConcurrentQueue<string> Received { get; } = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task<SiteLoad> StartAsync(BrokerClient client)
    {
        await client.Admin.CreateTopicAsync("plain", new() { Partitions = Partitions }, Token);
        await client.Admin.CreateTopicAsync("ledger", new() { Partitions = Partitions }, Token);
        var load = new SiteLoad(client);
        load._tasks = [load.SendAsync(), load.CommitAsync(), load.ReceiveAsync()];
        await load.ProgressAsync();
        return load;
    }

    /// <summary>Waits until each client has done more, and the consumer has a record that was sent meanwhile.</summary>
    public Task ProgressAsync()
    {
        (int sent, int committed) = (Sent.Count + 3, Committed.Count + 3);
        return UntilAsync("the clients to continue", async () =>
        {
            await (Array.Find(_tasks, each => each.IsFaulted) ?? Task.CompletedTask);
            return Sent.Count > sent && Committed.Count > committed && Received.Contains(Sent.ElementAt(sent));
        });
    }

    /// <summary>Each acknowledged record is stored once or was rescued, and no transaction is split.</summary>
    public async Task StopAndVerifyAsync(List<string>? rescuedPlain = null, List<string>? rescuedLedger = null)
    {
        await DisposeAsync();
        string[] plain = [.. (await ReadAsync(client, "plain", Partitions)).Select(each => each.Key)];
        Assert.Equal(plain.Length, plain.Distinct().Count());
        Assert.Equal(Sent.Order(), plain.Union(rescuedPlain ?? []).Order());

        // The one record in flight was written at both sites.
        Assert.InRange(plain.Intersect(rescuedPlain ?? []).Count(), 0, 1);

        string[] ledger = [.. (await ReadAsync(client, "ledger", Partitions)).Select(each => each.Key)];
        Assert.All(ledger.CountBy(key => key), each => Assert.Equal(Partitions, each.Value));
        Assert.All((rescuedLedger ?? []).CountBy(key => key), each => Assert.Equal(Partitions, each.Value));
        Assert.Empty(ledger.Intersect(rescuedLedger ?? []));
        Assert.Empty(Committed.Except(ledger).Except(rescuedLedger ?? []));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_tasks);
    }

    private async Task SendAsync()
    {
        await using var producer = client.CreateProducer<string, string>();
        for (int i = 0; !_stop.IsCancellationRequested; i++)
        {
            await producer.SendAsync(new("plain", $"{i}", "") { Partition = i % Partitions }, Token);
            Sent.Enqueue($"{i}");
            await Task.Delay(10, Token);
        }
    }

    private async Task CommitAsync()
    {
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "writer" });
        for (int i = 0; !_stop.IsCancellationRequested; i++)
        {
            try
            {
                await using var transaction = await producer.BeginTransactionAsync(Token);
                for (int partition = 0; partition < Partitions; partition++)
                    await producer.SendAsync(new("ledger", $"{i}", "") { Partition = partition }, Token);
                await transaction.CommitAsync(Token);
                Committed.Enqueue($"{i}");
            }
            catch (RequestException)
            {
                // A change of site ends the open transaction.
            }

            await Task.Delay(10, Token);
        }
    }

    private async Task ReceiveAsync()
    {
        await using var consumer = client.CreateConsumer<string, string>(
            new() { GroupId = "reader", OffsetReset = OffsetResetPolicy.Earliest });
        consumer.Subscribe("plain");
        try
        {
            await foreach (var record in consumer.ReadAsync(_stop.Token))
                Received.Enqueue(record.Key);
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
        }
    }
}
