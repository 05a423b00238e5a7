using Broker.Chaos.Clusters;
using Broker.Chaos.Network;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Programs;

/// <summary>The addresses of a run's cluster, as variables and placeholders. Each list has one per broker.</summary>
internal sealed record ProgramEnvironment(
    ClientOptions Connection, IReadOnlyList<HostAndPort> Amqp, IReadOnlyList<Uri> Http, IReadOnlyList<Uri> Registries)
{
    private IEnumerable<string> AmqpUrls => Amqp.Select(address =>
        Connection.Sasl is { } sasl ? $"amqps://{sasl.Username}:{sasl.Password}@{address}" : $"amqp://{address}");

    private (string Name, IEnumerable<string> Urls)[] Protocols =>
        [("amqp", AmqpUrls), ("http", Http.Select(BaseOf)), ("registry", Registries.Select(BaseOf))];

    /// <summary>Call it before the brokers start.</summary>
    public static void EnableListeners(NodeCluster cluster)
    {
        cluster.EnableAmqp();
        foreach (Node node in cluster.All)
        {
            node.AddSettings(
                [new("http.api.enable", "true"), new("schema.registry.bind", $"{node.Addresses.SchemaRegistry}")]);
        }
    }

    /// <summary>For the program, whose connections the aimed faults act on.</summary>
    public static ProgramEnvironment Proxied(NodeCluster cluster, ClientProxy proxy) => new(
        cluster.Connection,
        proxy.AddressesOf(ClientProtocol.Amqp),
        [.. proxy.AddressesOf(ClientProtocol.Http).Select(address => cluster.UrlOf(address, ""))],
        [.. proxy.AddressesOf(ClientProtocol.Registry).Select(address => cluster.UrlOf(address, ""))]);

    /// <summary>For the run's own clients and the user's commands.</summary>
    public static ProgramEnvironment Direct(NodeCluster cluster) => new(
        cluster.Connection,
        [.. cluster.All.Select(node => node.Addresses.Amqp)],
        [.. cluster.All.Select(node => cluster.UrlOf(node.Addresses.Http, ""))],
        [.. cluster.All.Select(node => cluster.UrlOf(node.Addresses.SchemaRegistry, ""))]);

    /// <summary>The text of a client properties file.</summary>
    public static string Profile(ClientOptions connection) =>
        $"bootstrap.servers={Bootstrap(connection)}\n" + (connection.Sasl is not { } sasl ? "" : $"""
            security.protocol=SASL_SSL
            ssl.ca.location={connection.Tls?.CaFile}
            sasl.mechanism=SCRAM-SHA-256
            sasl.username={sasl.Username}
            sasl.password={sasl.Password}

            """);

    /// <summary>Replaces the placeholders in an argument.</summary>
    public string Expand(string argument) => Protocols.Aggregate(
        argument.Replace("{bootstrap}", Bootstrap(Connection), StringComparison.Ordinal),
        (text, protocol) => text.Replace($"{{{protocol.Name}-url}}", protocol.Urls.First(), StringComparison.Ordinal));

    /// <summary>Also replaces an inherited profile, which could point to a production cluster.</summary>
    /// <param name="folder">Where to write the client properties file.</param>
    public Dictionary<string, string?> Variables(ProgramOptions options, string folder)
    {
        string profile = Path.Combine(folder, "client.properties");
        File.WriteAllText(profile, Profile(Connection));
        Dictionary<string, string?> variables = new()
        {
            ["BROKER_BOOTSTRAP"] = Bootstrap(Connection),
            ["KAFKA_BOOTSTRAP_SERVERS"] = Bootstrap(Connection),
            ["Broker__BootstrapServers"] = Bootstrap(Connection),
            ["BROKER_PROFILE"] = profile,
            ["CHAOS_INPUT_TOPIC"] = options.Pipeline?.Input,
            ["CHAOS_OUTPUT_TOPIC"] = options.Pipeline?.Output,
            ["CHAOS_USERNAME"] = Connection.Sasl?.Username,
            ["CHAOS_PASSWORD"] = Connection.Sasl?.Password,
            ["CHAOS_CA_FILE"] = Connection.Tls?.CaFile,
        };
        foreach ((string name, IEnumerable<string> urls) in Protocols)
        {
            variables[$"BROKER_{name.ToUpperInvariant()}_URL"] = urls.First();
            variables[$"BROKER_{name.ToUpperInvariant()}_URLS"] = string.Join(',', urls);
        }

        // Without --schema, the program may be using an inherited registry on purpose.
        if (options.Pipeline?.Ids.Schemas is { HasFiles: true })
            (variables["SCHEMA_REGISTRY_URL"], variables["BROKER_SCHEMA_REGISTRY"]) = (BaseOf(Registries[0]), null);
        return variables;
    }

    private static string BaseOf(Uri url) => url.GetLeftPart(UriPartial.Authority);

    private static string Bootstrap(ClientOptions connection) => string.Join(',', connection.BootstrapServers);
}
