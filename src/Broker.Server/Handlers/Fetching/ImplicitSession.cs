using System.Runtime.InteropServices;
using Broker.Protocol.Messages;
using Broker.Server.Services.Fetching;

namespace Broker.Server.Handlers.Fetching;

/// <summary>
/// A session that the broker keeps for a connection whose client has none. Each request lists all partitions, and only
/// those that differ from the previous request count as changes. The response lists all too, with the stored results
/// of the quiet ones. It serves one fetch at a time, from <see cref="TryBegin"/> to <see cref="End"/>. Any thread.
/// </summary>
internal sealed class ImplicitSession : TrackedPartitions
{
    // A partition's turn is its index in the latest request that listed it.
    private List<SessionPartition> _listed = [];
    private List<SessionPartition> _previous = [];
    private short _version;
    private bool _isInUse;

    /// <summary>The partitions in the order of the request. Only for the fetch in progress.</summary>
    public ReadOnlySpan<SessionPartition> Listed => CollectionsMarshal.AsSpan(_listed);

    /// <summary>Reserves the session for a fetch. Returns false if it is closed, or serves another fetch.</summary>
    public bool TryBegin()
    {
        lock (Active.Gate)
        {
            if (IsClosed || _isInUse)
                return false;
            return _isInUse = true;
        }
    }

    /// <summary>
    /// Replaces the session's partitions with those of the request. Returns false if the request lists one twice, which
    /// leaves the session unusable.
    /// </summary>
    public bool TryTake(ListedPartitions request, short version)
    {
        lock (Active.Gate)
        {
            // The stored results are encoded for one version.
            if (version != _version)
                ActivateAll();
            (_version, _previous, _listed) = (version, _listed, _previous);
            if (!TryList(request))
                return false;

            if (ByKey.Count > _listed.Count)
                ForgetUnlisted();
            _previous.Clear();
            return true;
        }
    }

    /// <summary>Decides which partitions of a completed round become quiet. Their results must be stored.</summary>
    public void Settle(FetchRound round)
    {
        lock (Active.Gate)
            DeactivateCaughtUp(round);
    }

    public void End()
    {
        lock (Active.Gate)
            _isInUse = false;
    }

    protected override bool IsCurrent(FetchRequest request) => true;

    private bool TryList(ListedPartitions request)
    {
        int expected = 0;
        foreach (ref readonly ListedPartition wanted in request.All)
        {
            SessionPartition partition = FindOrAdd(wanted.Key, expected);
            if (IsInRequest(partition))
                return false;

            (expected, partition.Turn) = ((int)partition.Turn + 1, _listed.Count);
            _listed.Add(partition);
            if (wanted.Position != partition.Position || wanted.MaxBytes != partition.MaxBytes)
                Move(partition, wanted);
        }

        return true;
    }

    /// <param name="expected">
    /// Its likely index in the previous request. Clients keep their order, or rotate it, so few lookups are needed.
    /// </param>
    private SessionPartition FindOrAdd(in FetchKey key, int expected)
    {
        if (expected < _previous.Count && _previous[expected].Key == key)
            return _previous[expected];
        return ByKey.TryGetValue(key, out SessionPartition? partition) ? partition : Add(key, _listed.Count);
    }

    private bool IsInRequest(SessionPartition partition) =>
        partition.Turn < _listed.Count && _listed[(int)partition.Turn] == partition;

    private void ForgetUnlisted()
    {
        foreach (SessionPartition partition in _previous)
        {
            if (!IsInRequest(partition))
                Forget(partition.Key);
        }

        Active.Prune();
    }
}
