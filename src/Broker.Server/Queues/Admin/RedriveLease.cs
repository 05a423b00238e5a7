using Broker.Server.Queues.DeadLetters;
using Broker.Server.Routing;
using Broker.Server.Security;

namespace Broker.Server.Queues.Admin;

/// <summary>One redrive's entry in the leader's <see cref="LetterLeases"/>. Not thread-safe.</summary>
internal sealed class RedriveLease(
    QueueContents letters, CallContext call, Destination topic, int partition, Guid holder) : IAsyncDisposable
{
    /// <summary>Short, because it delays the response, and the lease also expires.</summary>
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Set while the leader may have granted the lease.</summary>
    private LetterRequest? _request;

    /// <summary>False if another redrive is copying any of the letters.</summary>
    /// <param name="ranges">In ascending order.</param>
    public async Task<bool> TryTakeAsync(LetterAction kind, LetterRange[] ranges)
    {
        if (ranges is [])
            return true;
        _request = new(kind, [new(ranges[0].First, ranges[^1].End)], holder);
        if ((await letters.SendAsync(call, topic, partition, _request)).IsHeld)
            _request = null;
        return _request is not null;
    }

    public async ValueTask DisposeAsync()
    {
        if (_request is not null)
        {
            await letters.TrySendAsync(
                call with { Timeout = ReleaseTimeout }, topic, partition,
                _request with { Action = LetterAction.Release });
        }
    }
}
