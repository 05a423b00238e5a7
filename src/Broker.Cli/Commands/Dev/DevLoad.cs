using Broker.Client;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Cli.Commands.Dev;

/// <summary>The console's load: an ordinary client that counts acknowledged and lost records. Thread-safe.</summary>
internal sealed class DevLoad(ClientOptions options) : IAsyncDisposable
{
    public const string Topic = "dev-load";
    private const int Partitions = 6;

    private readonly BrokerClient _client =
        BrokerClient.Create(options with { ClientId = Topic, OperationTimeout = TimeSpan.FromSeconds(10) });

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _closing = new();
    private CancellationTokenSource _stop = new();
    private volatile PartitionLoad[] _partitions = [];
    private Task _work = Task.CompletedTask;

    public LoadStatus Status
    {
        get
        {
            lock (_gate)
            {
                string state = _work.IsCompleted ? "stopped" : _stop.IsCancellationRequested ? "verifying" : "running";
                PartitionLoad[] loads = _partitions;
                var counts = Array.ConvertAll(loads, load => load.Ledger.Counts);
                return new LoadStatus(
                    state,
                    counts.Sum(each => each.Acknowledged),
                    counts.Sum(each => each.ReadBack),
                    counts.Sum(each => each.Lost),
                    loads.Select(load => load.SlowestWriteMs).DefaultIfEmpty().Max(),
                    _work.Exception?.InnerException?.Message ?? Array.Find(loads, load => load.Error != null)?.Error);
            }
        }
    }

    /// <summary>Starts a run with new counts, unless one is running or being verified.</summary>
    public void Start() => BeginIfStopped(() =>
    {
        _stop.Dispose();
        _stop = CancellationTokenSource.CreateLinkedTokenSource(_closing.Token);
        _partitions = [];
        return Task.Run(RunAsync);
    });

    /// <summary>Stops writing. The run ends when all its records have been reread.</summary>
    public void Stop()
    {
        lock (_gate)
            _ = _stop.CancelAsync();
    }

    /// <summary>Rereads the records of a stopped run.</summary>
    public void Verify() => BeginIfStopped(() => _partitions.Length == 0 ? _work : Task.Run(VerifyAsync));

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        await _work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _client.DisposeAsync();
        _stop.Dispose();
        _closing.Dispose();
    }

    private void BeginIfStopped(Func<Task> begin)
    {
        lock (_gate)
        {
            if (_work.IsCompleted)
                _work = begin();
        }
    }

    private async Task RunAsync()
    {
        int count = Math.Min(Partitions, await EnsureTopicAsync(_stop.Token));
        _partitions = [.. Enumerable.Range(0, count)
            .Select(index => new PartitionLoad(_client, new TopicPartition(Topic, index)))];
        try
        {
            await Task.WhenAll(_partitions.Select(load => load.RunAsync(_stop.Token)));
        }
        finally
        {
            Stop();
        }

        await VerifyAsync();
    }

    // A deleted topic is created again, so that its records are found missing.
    private async Task VerifyAsync()
    {
        if (await EnsureTopicAsync(_closing.Token) < _partitions.Length)
            await _client.Admin.AddPartitionsAsync(Topic, _partitions.Length, _closing.Token);
        await Task.WhenAll(_partitions.Select(load => load.VerifyAsync(_closing.Token)));
    }

    /// <summary>Returns the number of partitions.</summary>
    private async Task<int> EnsureTopicAsync(CancellationToken token)
    {
        try
        {
            return (await _client.Admin.DescribeTopicAsync(Topic, token)).Partitions.Count;
        }
        catch (RequestException missing) when (missing.Code == ErrorCode.UnknownTopicOrPartition)
        {
            await _client.Admin.CreateTopicAsync(Topic, new TopicSettings { Partitions = Partitions }, token);
            return Partitions;
        }
    }
}

/// <param name="State">stopped, running or verifying.</param>
/// <param name="Lost">Acknowledged records that a completed read did not find unchanged at their offsets.</param>
internal sealed record LoadStatus(
    string State, int Acknowledged, int ReadBack, int Lost, double SlowestWriteMs, string? Error);
