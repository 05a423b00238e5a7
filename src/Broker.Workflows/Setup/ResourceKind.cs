using Broker.Protocol.Admin.Protecting;
using Broker.Workflows.Setup.Configs;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup;

/// <summary>
/// A section of a setup file. A kind lists its fields, and reads, validates and changes its resources. Parsing, the
/// JSON Schema, export, comparison and the printed plan follow from that. Kinds have no state.
/// </summary>
internal abstract class ResourceKind(string section, string noun)
{
    public string Section => section;

    public abstract Field[] Fields { get; }

    /// <summary>Null if its entries have no configs.</summary>
    public virtual ConfigCatalog? Configs => null;

    /// <summary>Whether the section is one entry instead of a list.</summary>
    public virtual bool IsSingle => false;

    /// <summary>Whether no prefix includes it.</summary>
    public virtual bool IsClusterWide => false;

    /// <summary>Whether an export omits it if it is empty, as in most clusters.</summary>
    public virtual bool IsOptional => false;

    /// <summary>The most changes that one call of <see cref="ApplyAsync"/> gets.</summary>
    public virtual int BatchSize => ClusterState.BatchSize;

    public string Label(string name) => name == "" ? noun : $"{noun} '{name}'";

    public Field? FindField(string key) => Array.Find(Fields, each => each.Key == key) ?? Configs?.Find(key);

    /// <summary>The name that a prefix must match; null if none can.</summary>
    public virtual string? ScopeName(Resource resource) => resource.Name;

    /// <summary>The <see cref="NamedLoss.Name"/> of a loss, which this config may cause.</summary>
    public string LossName(Resource resource, string? key) =>
        this == ResourceKinds.Topics || this == ResourceKinds.Queues ? NamedLoss.NameOfTopic(resource.Name)
        : Configs == ConfigCatalog.Dynamic && key is not null ? key
        : $"{Section}/{(IsSingle ? "configs" : ScopeName(resource))}";

    /// <summary>The resources that an entry with valid fields stands for.</summary>
    public virtual IEnumerable<Resource> Declare(Resource entry, Problems problems) => [entry];

    /// <summary>The opposite of <see cref="Declare"/>. It may change the resources, which are sorted copies.</summary>
    public virtual IEnumerable<Resource> ToEntries(Resource[] resources) => resources;

    /// <summary>The cluster's resources of this kind. It may include some outside the scope.</summary>
    public abstract Task<IEnumerable<Resource>> ReadAsync(ClusterState cluster);

    /// <summary>The declared resource, in the cluster's spelling where both mean the same.</summary>
    public virtual Resource Align(Resource wanted, Resource current) => wanted;

    /// <summary>The change as the broker's dry run takes it; null if there is nothing to review.</summary>
    public virtual Task<ProposedChange?> ProposeAsync(SetupPlan plan, Change change) =>
        Task.FromResult(Propose(change));

    /// <summary>Adds errors, warnings and stages to this kind's changes, without changing the cluster.</summary>
    public abstract Task ValidateAsync(SetupPlan plan, List<Change> changes);

    /// <summary>Makes changes of one stage, and sets <see cref="Change.Error"/> on those that fail.</summary>
    public abstract Task ApplyAsync(SetupPlan plan, Change[] changes);

    protected virtual ProposedChange? Propose(Change change) => null;

    /// <summary>Null unless the resource exists, and one of its configs changes.</summary>
    protected ProposedChange? ProposeConfigs(string kind, Change change) => change.Current is not null
        && change.Differences.Where(each => Configs!.Find(each.Key) is not null)
            .ToDictionary(each => each.Key, each => each.To) is { Count: > 0 } configs
            ? new(ProposedChange.Configure, kind, change.Name, configs)
            : null;
}
