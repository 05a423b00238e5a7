using System.Collections.Immutable;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Transactions.Ending;

namespace Broker.Server.Tests.Transactions;

/// <summary>Leaders that answer markers when the test says so, and as it says.</summary>
internal sealed class FakeMarkers()
    : FakePeers<ImmutableArray<MarkerRequest>, ImmutableArray<EndOutcome>>(MarkerWriter.Call)
{
    private readonly Queue<TaskCompletionSource<ImmutableArray<EndOutcome>?>> _calls = new();

    public List<MarkerRequest> Wishes { get; } = [];

    public int Waiting => _calls.Count;

    /// <summary>Answers the oldest call; null: it was lost.</summary>
    public void Answer(params EndOutcome[]? outcomes) =>
        _calls.Dequeue().SetResult(outcomes is null ? null : [.. outcomes]);

    public async Task<ImmutableArray<EndOutcome>> WriteLocallyAsync(ImmutableArray<MarkerRequest> requests) =>
        await EnqueueAsync(requests) ?? [];

    protected override async ValueTask<PeerResult<ImmutableArray<EndOutcome>>> ServeAsync(
        BrokerId peer, ImmutableArray<MarkerRequest> request, CancellationToken token) =>
        await EnqueueAsync(request) is { } outcomes ? new(PeerCallStatus.Ok, outcomes) : new(PeerCallStatus.Lost);

    private async Task<ImmutableArray<EndOutcome>?> EnqueueAsync(ImmutableArray<MarkerRequest> wishes)
    {
        var call = new TaskCompletionSource<ImmutableArray<EndOutcome>?>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_calls)
        {
            Wishes.AddRange(wishes);
            _calls.Enqueue(call);
        }

        return await call.Task;
    }
}
