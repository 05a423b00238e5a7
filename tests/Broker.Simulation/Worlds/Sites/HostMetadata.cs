using Broker.Metadata;
using Broker.Model;
using Broker.Simulation.Metadata;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>The metadata log on a host's disk: as much of its group's log as the broker has applied.</summary>
internal sealed class HostMetadata(Site site, BrokerId id) : IMetadataStore
{
    private MetadataMember? _member;
    private long _index;

    /// <summary>That of the cluster which the host has joined last, or was restored to.</summary>
    public MetadataGroup? Group { get; private set; }

    private long Index => Math.Max(_index, _member?.Index ?? 0);

    public void Join(MetadataGroup group, MetadataMember member)
    {
        (_index, Group, _member) = (group == Group ? Index : 0, group, member);
        group.Join(member);
    }

    public StoredMetadata Read(string directory) => Group is { } group && group.Voters.Contains(id) && Index > 0
        ? new(group.ImageAt(Index), group.Leadership.Term, [.. group.Voters]) { CommitIndex = Index }
        : StoredMetadata.None;

    public int ReadLevel(string directory) => 0;

    public void Replace(string directory, BrokerId self, Incarnation incarnation, StoredMetadata metadata) =>
        (Group, _member, _index) = (site.Found(self, metadata), null, metadata.Image.Index);
}
