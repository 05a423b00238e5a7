namespace Broker.Replication;

/// <summary>
/// Delivers a disk loop's reports with one wake-up per owner loop. The disk thread then runs the owners' rounds, so an
/// acknowledgement is sent by the thread that flushed. DISK only.
/// </summary>
internal sealed class OwnerReports
{
    private readonly List<OwnerLoop> _owners = [];
    private readonly Action _wakeAll;

    public OwnerReports() => _wakeAll = () => _owners.ForEach(static owner => owner.Wake());

    public void Add(GroupOwner group, in DiskReport report)
    {
        group.Loop.PostQuietly(ReplicaEvent.Written(group, report));
        if (!_owners.Contains(group.Loop))
            _owners.Add(group.Loop);
    }

    /// <summary>Must follow <see cref="Add"/> before the disk thread blocks again, and without any lock held.</summary>
    public void Deliver(ILoop disk)
    {
        if (_owners.Count > 0)
            disk.RunWithContinuations(_wakeAll);
        _owners.Clear();
    }
}
