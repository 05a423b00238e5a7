using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;

namespace Broker.Tiering.Sites;

// A switch:    Active -> Requested -> Closing -> Promoting -> Active at the other site
// A failover:  any phase -> Promoting -> Active at the other site
// Requested and Closing return to Active if the switch is cancelled, and so does a provisional Promoting. Any other
// Promoting is final for the former site.

/// <summary>The numbers are stored.</summary>
internal enum SitePhase : byte
{
    Active = 0,

    /// <summary>An operator has requested a switch. The active site's metadata leader accepts or refuses it.</summary>
    Requested = 1,

    /// <summary>The active site refuses clients, and writes its last backup point.</summary>
    Closing = 2,

    /// <summary>The site's standby hosts finish their directories, and start the new cluster.</summary>
    Promoting = 3,
}

/// <summary>A broker's vote on completing a <see cref="SitePhase.Closing"/>. The numbers are stored.</summary>
internal enum ClosingVote : byte
{
    /// <summary>In the other phases, and in a switch that an earlier release began, which is cancelled.</summary>
    None = 0,

    /// <summary>The value in the store. The next three are in a broker's own copy.</summary>
    Undecided = 1,

    /// <summary>The promotion may have been recorded.</summary>
    Prepared = 2,

    /// <summary>The promotion cannot be recorded, so the broker serves again without reading the store.</summary>
    Abandoned = 3,

    /// <summary>An operator has made the broker serve without the store, whatever that has recorded.</summary>
    Resumed = 4,

    /// <summary>Only in the leader's call once all brokers have closed: the logs accept no more records.</summary>
    Sealed = 5,
}

/// <summary>What a broker may do under a <see cref="SiteRecord"/>.</summary>
internal enum SiteRole
{
    Serving,
    Closed,
    Retired,
}

/// <summary>How the cluster of a <see cref="SiteRecord"/> replaces its predecessor.</summary>
/// <param name="IsPlanned">The predecessor had closed its clients before it wrote the point.</param>
internal sealed record Takeover(string FromSite, ClusterId FromCluster, bool IsPlanned, RestoreRecord Restore)
{
    /// <summary>The point may be unproven, or have lost objects.</summary>
    public bool AcceptsLoss { get; init; }

    /// <summary>
    /// Until its <see cref="SitePhase.Active"/> record, the new cluster serves no client and does not own the prefix.
    /// The predecessor can therefore continue instead.
    /// </summary>
    public bool IsProvisional { get; init; }
}

/// <summary>One entry of the <see cref="SiteLog"/>. The newest one decides which cluster may serve clients.</summary>
/// <param name="Time">By its writer's clock.</param>
/// <param name="Site">Empty after a restore without <c>site.name</c>.</param>
internal sealed record SiteRecord(
    long Number, SitePhase Phase, DateTimeOffset Time, ClusterId Lineage, string Site, ClusterId Cluster)
{
    /// <summary>
    /// Marks a switch. Release 1.4.0 prints this text and keeps its disks. It also has a flag for a switch, on which it
    /// erases them unchecked, and which is therefore read but never set.
    /// </summary>
    private const string PlannedMark = "this release does not compare its disks with the backup (upgrade the hosts)";

    /// <summary>
    /// The site to switch to. In an <see cref="SitePhase.Active"/> record it is empty, unless the leader has read a
    /// request late, and a command that is still waiting must repeat it.
    /// </summary>
    public string Target { get; init; } = "";

    /// <summary>While closing: the brokers that must confirm it. They refuse the connections of all others.</summary>
    public ImmutableArray<BrokerId> Participants { get; init; } = [];

    /// <summary>The <c>site.lease.ms</c> of the site that has served last.</summary>
    public TimeSpan Lease { get; init; }

    /// <summary>Why the preceding switch was cancelled; otherwise empty.</summary>
    public string Note { get; init; } = "";

    /// <summary>Null for the first cluster.</summary>
    public Takeover? Takeover { get; init; }

    public ClosingVote Vote { get; init; }

    public bool IsSwitching => Phase is SitePhase.Requested or SitePhase.Closing;

    /// <summary>The broker serves although the store may still say <see cref="SitePhase.Closing"/>.</summary>
    public bool IsGivenUp => Vote is ClosingVote.Abandoned or ClosingVote.Resumed;

    /// <summary>The new site of a switch has not shown yet that it can serve.</summary>
    public bool CanBeUndone => Phase == SitePhase.Promoting && Takeover is { IsProvisional: true };

    /// <exception cref="BackupException">The bytes are corrupt, or from a newer version.</exception>
    public static SiteRecord Decode(byte[] bytes, string name)
    {
        using BinaryReader reader = BinaryFields.Unseal(bytes, name)
            ?? throw new BackupException($"{name} is corrupt. Put it back, or delete it if an older record exists.");
        SiteRecord record = new(
            reader.ReadInt64(), (SitePhase)reader.ReadByte(), reader.ReadTime(), new(reader.ReadGuid()),
            reader.ReadString(), new(reader.ReadGuid()))
        {
            Target = reader.ReadString(),
            Participants = reader.ReadBrokers(),
            Lease = TimeSpan.FromMilliseconds(reader.ReadInt64()),
            Note = reader.ReadString(),
            Takeover = reader.ReadBoolean() ? ReadTakeover() : null,
        };
        if (!reader.HasMore())
            return record;
        (var vote, bool isProvisional, bool isPlanned) =
            ((ClosingVote)reader.ReadByte(), reader.ReadBoolean(), reader.ReadString().Length > 0);
        return record with
        {
            Vote = vote,
            Takeover = record.Takeover is { } read
                ? read with { IsProvisional = isProvisional, IsPlanned = read.IsPlanned || isPlanned }
                : null,
        };

        Takeover ReadTakeover() => new(
            reader.ReadString(), new(reader.ReadGuid()), reader.ReadBoolean(),
            RestoreRecord.Decode(reader.ReadBlob(), name))
        {
            AcceptsLoss = reader.ReadBoolean(),
        };
    }

    /// <param name="cluster">The broker's. Empty until it has joined one, and changed by a recovery.</param>
    public SiteRole RoleOf(ClusterId cluster) => !cluster.IsEmpty && cluster.Root() != Cluster.Root() ? SiteRole.Retired
        : Phase == SitePhase.Closing && !IsGivenUp ? SiteRole.Closed
        : SiteRole.Serving;

    /// <summary>Why the cluster would not retire, according to the metadata of the latest point.</summary>
    public string? FindUnreported(ClusterImage? image) =>
        image?.ClusterId.Root() == Cluster.Root() && image.StaticSettings.Any(each =>
            image.IsAlive(each.Key) && each.Value.GetValueOrDefault(SiteSettings.Name.Key) != Site)
            ? $"the active cluster writes backups without {(Site == "" ? "a site.name" : $"site.name '{Site}'")}, and "
                + "would not retire; set that on all its brokers"
            : null;

    public bool Replaces(ClusterId cluster) => Takeover?.FromCluster.Root() == cluster.Root();

    /// <summary>The next record of the same cluster, outside a switch.</summary>
    public SiteRecord Next(SitePhase phase, DateTimeOffset now, string note = "") => this with
    {
        Number = Number + 1,
        Phase = phase,
        Time = now,
        Target = "",
        Participants = [],
        Note = note,
        Vote = ClosingVote.None,
    };

    public byte[] Encode() => BinaryFields.Seal(writer =>
    {
        writer.Write(Number);
        writer.Write((byte)Phase);
        writer.WriteTime(Time);
        writer.WriteGuid(Lineage.Value);
        writer.Write(Site);
        writer.WriteGuid(Cluster.Value);
        writer.Write(Target);
        writer.WriteBrokers(Participants);
        writer.Write((long)Lease.TotalMilliseconds);
        writer.Write(Note);
        writer.Write(Takeover is not null);
        if (Takeover is { } takeover)
        {
            writer.Write(takeover.FromSite);
            writer.WriteGuid(takeover.FromCluster.Value);
            writer.Write(false);
            writer.WriteBlob(takeover.Restore.Encode());
            writer.Write(takeover.AcceptsLoss);
        }

        if (Vote == ClosingVote.None && Takeover is null or { IsProvisional: false, IsPlanned: false })
            return;
        writer.Write((byte)Vote);
        writer.Write(Takeover?.IsProvisional ?? false);
        writer.Write(Takeover is { IsPlanned: true } ? PlannedMark : "");
    });
}
