using Broker.Metadata;
using Broker.Storage;

namespace Broker.MetadataQuorum.Tests;

/// <summary>One process of a broker, which can crash before any disk operation or message.</summary>
internal sealed class FaultyBroker : IAsyncDisposable
{
    private readonly CancellationTokenSource _ended = new();
    private readonly Task<MetadataQuorum> _opening;
    private readonly DiskReserve _reserve;
    private long _stepsLeft = long.MaxValue;

    public FaultyBroker(QuorumOptions options, FaultyNetwork network, History history, Action<FaultyBroker>? prepare)
    {
        Id = options.Self.Value;
        Disk = new FaultyDisk(() =>
        {
            Step();
            if (HasEnded)
                throw new StorageException("The process has ended.");
        });
        Channel = new FaultyChannel(Id, network, Step, _ended.Token);
        _reserve = DiskReserve.Open(Disk, Path.GetDirectoryName(options.Directory)!, 4096);
        network.Attach(Id, Channel);
        prepare?.Invoke(this);
        var environment = new QuorumEnvironment(
            Channel, Disk, TimeProvider.System, new Random(Id), history.LoggersOf(Id, _ended.Token));
        _opening = Task.Run(async () =>
        {
            MetadataQuorum quorum =
                await MetadataQuorum.OpenAsync(options with { Reserve = _reserve }, environment, _ended.Token);
            quorum.Subscribe(history.SubscriberOf(Id));
            return quorum;
        });
    }

    public int Id { get; }

    public FaultyDisk Disk { get; }

    public FaultyChannel Channel { get; }

    public bool HasEnded => _ended.IsCancellationRequested;

    /// <summary>Null while the process starts, and after it has ended.</summary>
    public MetadataQuorum? Quorum => _opening.IsCompletedSuccessfully && !HasEnded ? _opening.Result : null;

    public MetadataLeadership Leadership => Quorum?.Leadership ?? MetadataLeadership.None;

    public bool Leads => Leadership.Leader.Value == Id;

    /// <summary>The error that would stop a real broker.</summary>
    public Exception? Failure => (_opening.Exception ?? (Quorum?.Failed is { IsCompleted: true } failed
        ? failed.Result
        : null)) is { } failure && !HasEnded ? failure : null;

    public void CrashAfter(int steps) => Interlocked.Exchange(ref _stepsLeft, steps);

    public void CancelCrash() => Interlocked.Exchange(ref _stepsLeft, long.MaxValue);

    public void Crash()
    {
        _ended.Cancel();
        Disk.IsHung = false;
    }

    public async ValueTask DisposeAsync()
    {
        Crash();
        await Task.WhenAny(_opening);
        if (_opening.IsCompletedSuccessfully)
            await _opening.Result.DisposeAsync();
        _reserve.Dispose();
        Disk.Dispose();
    }

    private void Step()
    {
        if (Interlocked.Decrement(ref _stepsLeft) == 0)
            Crash();
    }
}
