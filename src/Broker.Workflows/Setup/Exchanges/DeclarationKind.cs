using Broker.Client.Exchanges;
using Broker.Metadata.Exchanges;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup.Exchanges;

/// <summary>A section whose resources are declared and deleted as in AMQP 0-9-1.</summary>
internal abstract class DeclarationKind(string section, string noun) : ResourceKind(section, noun)
{
    public const string Name = "name";
    public const string Host = "vhost";
    public const string Durable = "durable";
    public const string AutoDelete = "autoDelete";
    public const string Arguments = "arguments";

    public static readonly FieldType NameWithLineBreaks = new(
        $"1 to {TopologyNames.MaxBytes} bytes", text => text == "" ? null : FieldType.ShortText.Parse(text));

    /// <summary>The broker removes line breaks from the names of queues and exchanges, as RabbitMQ does.</summary>
    protected static readonly FieldType AnyName = new(
        $"{NameWithLineBreaks.Expected} without line breaks",
        text => text.AsSpan().ContainsAny('\r', '\n') ? null : NameWithLineBreaks.Parse(text));

    public static readonly Field NameField = new(Name, AnyName, "The name.", FieldRole.Name);
    public static readonly Field HostField =
        new(Host, NameWithLineBreaks, "The virtual host. Default: /.", FieldRole.Qualifier);
    protected static readonly Field DurableField =
        new(Durable, FieldType.Flag, "The flag that clients declare it with. Default: true.");

    /// <summary>Null if declaring it again changes it.</summary>
    protected virtual string? HowToChange => "correct the file, or delete it first";

    public static string HostOf(Resource resource) => resource[Host] ?? TopologyNames.DefaultHost;

    /// <summary>The name of an exchange's or queue's resource.</summary>
    public static string Identify(string host, string name) => InHost(host, Escape(name));

    /// <summary>Whether it ends with the clients that use it, so that no file manages it.</summary>
    public static bool IsTemporary(Resource resource) => resource[Durable] == "false" && resource[AutoDelete] == "true";

    public override string? ScopeName(Resource resource) => TopologyNames.PrefixOf(HostOf(resource)) + resource[Name];

    public override IEnumerable<Resource> Declare(Resource entry, Problems problems)
    {
        if (MistakeOf(entry) is not { } mistake)
            return [Normalize(entry) with { Line = entry.Line }];
        problems.Add(entry.Line, mistake);
        return [];
    }

    public override async Task ValidateAsync(SetupPlan plan, List<Change> changes)
    {
        if (changes is [])
            return;
        PlannedTopology planned = await PlannedTopology.OfAsync(plan);
        await plan.Cluster.ForEachAsync(changes, async change =>
        {
            if (change.Wanted is null)
            {
                change.Differences.Clear();
                ReviewDeletion(planned, change);
            }
            else if (change.Current is not null && HowToChange is not null)
            {
                (string key, string? from, _) = change.Differences[0];
                change.Error = $"it exists with {key} {from ?? "unset"}, which cannot change; {HowToChange}";
            }
            else if (ReviewCreation(planned, change) && !planned.Creates(ResourceKinds.Hosts, HostOf(change.Wanted)))
            {
                // It may exist without being listed, like a queue that another protocol created.
                change.IsApplied = !await CreateAsync(
                    plan.Cluster.Client.Exchanges, change.Wanted, validateOnly: true, plan.Cluster.Token);
            }
        });
        changes.RemoveAll(change => change.IsApplied);
    }

    public override Task ApplyAsync(SetupPlan plan, Change[] changes) => plan.Cluster.ForEachAsync(changes, change =>
        change.Wanted is null
            ? DeleteAsync(plan.Cluster.Client.Exchanges, change.Subject, plan.Cluster.Token)
            : CreateAsync(plan.Cluster.Client.Exchanges, change.Wanted, validateOnly: false, plan.Cluster.Token));

    /// <summary>A label puts quotes around a resource's name, so quotes also separate the parts of that name.</summary>
    public static string Escape(string text) => text.Replace("'", "''");

    public static string InHost(string host, string text) =>
        host == TopologyNames.DefaultHost ? text : $"{text}' in vhost '{Escape(host)}";

    public static string? Unless(string standard, string value) => value == standard ? null : value;

    protected virtual string? MistakeOf(Resource entry) => null;

    /// <summary>Names the entry, and drops its default values.</summary>
    protected abstract Resource Normalize(Resource entry);

    /// <summary>Returns false if a dry run would need something that the plan has yet to create.</summary>
    protected virtual bool ReviewCreation(PlannedTopology planned, Change change) => true;

    protected virtual void ReviewDeletion(PlannedTopology planned, Change change)
    {
    }

    protected abstract Task<bool> CreateAsync(
        IExchangeClient client, Resource resource, bool validateOnly, CancellationToken token);

    protected abstract Task DeleteAsync(IExchangeClient client, Resource resource, CancellationToken token);
}
