using Broker.Client;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Admin.Copying;

namespace Broker.Workflows.Migration.Copying;

/// <summary>A topic that this run of the copy has claimed. Thread-safe.</summary>
internal sealed class CopiedTopic(CopyState state, CopyRequests requests, bool isQueue) : IDisposable
{
    private readonly SemaphoreSlim _changing = new(1);
    private volatile CopiedPartition[] _partitions = [];
    private long _gaps;

    /// <summary>The target's <see cref="CopyState.NeedsKeyCheck"/>; null after a request that failed.</summary>
    private bool? _storedFlag = state.NeedsKeyCheck;

    public CopyState State => state;

    public TimeProvider Clock => requests.Clock;

    public string Name => state.Topic;

    /// <summary>Its records are deleted once they are processed, so a copy can miss them without a loss.</summary>
    public bool IsDrained => isQueue || GeneratedTopics.IsRepartition(Name);

    /// <summary>Whether an earlier run has claimed it.</summary>
    public bool IsResumed { get; init; }

    public bool IsActive => Problem is null && !IsCutOver;

    /// <summary>Why this run has given it up.</summary>
    public string? Problem { get; set; }

    public bool IsCutOver { get; set; }

    public IReadOnlyList<CopiedPartition> Partitions => _partitions;

    public bool NeedsKeyCheck => _storedFlag != false;

    /// <summary>The number of gaps that this run has passed.</summary>
    public long Gaps => Interlocked.Read(ref _gaps);

    public void Grow(int count) => _partitions =
    [
        .. _partitions,
        .. Enumerable.Range(0, count).Skip(_partitions.Length).Select(index => new CopiedPartition(this, index)),
    ];

    /// <summary>Call it before the append, so that a kill cannot lose the need for the check.</summary>
    public Task PassGapAsync() => ChangeAsync(CopyAction.RequireKeyCheck, () =>
    {
        Interlocked.Increment(ref _gaps);
        return _storedFlag != true;
    });

    /// <param name="gaps">Its value before the check began.</param>
    public Task PassKeyCheckAsync(long gaps) => ChangeAsync(CopyAction.PassKeyCheck, () => gaps == Gaps);

    public void Dispose() => _changing.Dispose();

    private async Task ChangeAsync(CopyAction action, Func<bool> isNeeded)
    {
        await _changing.WaitAsync();
        try
        {
            if (!isNeeded())
                return;
            _storedFlag = null;
            if ((await requests.ChangeAsync(action, [state])).GetValueOrDefault(Name) is { } refusal)
                throw new RequestException(ErrorCode.InvalidProducerEpoch, "the target refused", refusal);
            _storedFlag = action == CopyAction.RequireKeyCheck;
        }
        finally
        {
            _changing.Release();
        }
    }
}
