using Broker.Server.Routing.Calls;
using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Queues.Routing;

/// <summary>Notices leader changes for this broker's members that have session locks. Thread-safe.</summary>
internal sealed class LeaderWatch
{
    private static readonly TimeSpan LeaderCheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<Guid, RoutedMember> _members = [];
    private bool _isWatching;

    /// <summary>Until it is removed, the member claims its locks from each new leader.</summary>
    public void Add(RoutedMember member, LeaderCalls leaders)
    {
        lock (_members)
        {
            _members[member.Id] = member;
            if (_isWatching)
                return;
            _isWatching = true;
        }

        _ = WatchAsync(leaders);
    }

    public void Remove(RoutedMember member)
    {
        lock (_members)
            _members.Remove(member.Id);
    }

    private async Task WatchAsync(LeaderCalls leaders)
    {
        while (!leaders.Stopping.IsCancellationRequested)
        {
            RoutedMember[] members;
            lock (_members)
            {
                (members, _isWatching) = ([.. _members.Values], _members.Count > 0);
                if (!_isWatching)
                    return;
            }

            Array.ForEach(members, static member => member.ClaimLocks());
            await Task.Delay(LeaderCheckInterval, SharedTick.Of(leaders.Deadlines.Time), CancellationToken.None);
        }
    }
}
