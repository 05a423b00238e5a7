using Broker.Server.Groups.State;

namespace Broker.Server.Groups.Classic;

/// <summary>
/// Member ids that were returned with MEMBER_ID_REQUIRED and have not been used to join yet (KIP-394). A rebalance
/// waits for them as it does for members.
/// </summary>
internal sealed class PendingMemberIds
{
    private readonly SortedDictionary<string, TimeSpan> _ends = new(StringComparer.Ordinal);

    public long Bytes { get; private set; }

    public int Count => _ends.Count;

    public TimeSpan Earliest => Count == 0 ? GroupDeadlines.Never : _ends.Values.Min();

    public bool Contains(string memberId) => _ends.ContainsKey(memberId);

    public void Add(string memberId, TimeSpan end)
    {
        _ends.Add(memberId, end);
        Bytes += GroupSizes.Name(memberId);
    }

    public bool Remove(string memberId)
    {
        bool isRemoved = _ends.Remove(memberId);
        Bytes -= isRemoved ? GroupSizes.Name(memberId) : 0;
        return isRemoved;
    }

    public void Expire(TimeSpan now)
    {
        foreach (string late in _ends.Where(promise => promise.Value <= now).Select(promise => promise.Key).ToList())
            Remove(late);
    }

    public void Clear()
    {
        _ends.Clear();
        Bytes = 0;
    }
}
