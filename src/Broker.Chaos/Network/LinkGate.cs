using System.Collections.Immutable;

namespace Broker.Chaos.Network;

/// <summary>Lets pass what goes over links that are whole; the rest waits. Any thread.</summary>
internal sealed class LinkGate
{
    private readonly Lock _order = new();
    private ImmutableHashSet<Link> _cut = [];
    private TaskCompletionSource _changed = New();

    public void Cut(IEnumerable<Link> links)
    {
        TaskCompletionSource before;
        lock (_order)
        {
            _cut = [.. links];
            (before, _changed) = (_changed, New());
        }

        before.SetResult();
    }

    public async ValueTask PassAsync(Link link, CancellationToken token)
    {
        while (WaitFor(link) is { } change)
        {
            await change.WaitAsync(token);
        }
    }

    private Task? WaitFor(Link link)
    {
        lock (_order)
        {
            return _cut.Contains(link) ? _changed.Task : null;
        }
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
