using System.Text.Json;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;

namespace Broker.Metadata.Tests.Exchanges;

/// <summary>An image that changes through the planner.</summary>
internal sealed class TopologyBench
{
    private readonly RouteMatcher _matcher = new();
    private int _ids;

    public ClusterImage Image { get; set; } = Cluster.OfSize(2);

    /// <param name="json">The members of an object, with single quotes.</param>
    public static FieldTable Table(string json) => FieldJson.ToTable(JsonElement.Parse($"{{{json.Replace('\'', '"')}}}")
        .EnumerateObject().ToDictionary(each => each.Name, each => each.Value));

    public void Apply(TopologyRecord record) => Image = Image.Then(TopologyPlanner.Change(Image, record));

    public void Exchange(string name, string type = "fanout", bool autoDelete = false, string arguments = "") =>
        Apply(new ExchangeDeclaration("/", name, type, IsAutoDelete: autoDelete, Arguments: Table(arguments)));

    public TopicImage Topic(string name, bool isQueue)
    {
        TopicWish spec = Cluster.Wish(name, 1, 1, ++_ids) with { Configs = [new(QueueConfigs.IsQueue, $"{isQueue}")] };
        return (Image = Image.Then(Cluster.Create(Image, spec))).Topics[name];
    }

    /// <summary>Declares a missing queue as a transient one of broker 1.</summary>
    public BindingDeclaration Bind(string source, string queue, string key = "", string arguments = "")
    {
        if (Image.FindDeclaration("/", queue) is null)
        {
            BrokerRegistration on = Image.Brokers[new(1)];
            Apply(new QueueDeclaration("/", queue) { Id = Cluster.Topic(++_ids), Owner = on.Id, Process = on.Process });
        }

        var binding = new BindingDeclaration("/", source, BindingKind.Queue, queue, key, Table(arguments))
        {
            Target = Image.FindDeclaration("/", queue)!.Id,
        };
        Apply(binding);
        return binding;
    }

    public void Link(string source, string exchange, string key = "") =>
        Apply(new BindingDeclaration("/", source, BindingKind.Exchange, exchange, key));

    public string[] Route(string exchange, string key = "", string headers = "") =>
    [
        .. _matcher.Match(Image, "/", exchange, key, Table(headers))
            .Select(each => each.Queue?.Name ?? each.Topic!.Name).Order(StringComparer.Ordinal),
    ];
}
