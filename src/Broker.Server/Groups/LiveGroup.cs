using Broker.Server.Groups.Classic;
using Broker.Server.Timing;

namespace Broker.Server.Groups;

/// <summary>A classic group that has current or pending members, and its single timer.</summary>
internal sealed class LiveGroup(ClassicGroup group, Action<LiveGroup> due) : Deadline
{
    public ClassicGroup Group { get; } = group;

    /// <summary>The number of writes in flight.</summary>
    public int Writes { get; set; }

    /// <summary>The estimated size of the members in the latest write.</summary>
    public long WriteBytes { get; set; }

    /// <summary>What the members budget counts for the group beyond its stored members.</summary>
    public long UnstoredBytes { get; set; }

    /// <summary>When the timer fires, or null if it is not set.</summary>
    public TimeSpan? ArmedFor { get; set; }

    protected internal override void Expired() => due(this);
}
