using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Cli.Commands.Apps;

/// <summary>Each kind of client's settings. They omit the password, because output ends up in logs.</summary>
/// <param name="amqp">The scheme and addresses of the AMQP listener; null if it is off or unknown.</param>
internal sealed class ClientSettings(AppFile file, (string Scheme, HostAndPort[] Addresses)? amqp)
{
    private const string Placeholder = "PASSWORD";

    private string User => file["sasl.username"];

    private string[] Common =>
        [.. ((string[])["bootstrap.servers", "security.protocol", "sasl.mechanism"]).Select(k => $"{k}={file[k]}")];

    private string[] Java =>
    [
        .. Common,
        "sasl.jaas.config=org.apache.kafka.common.security."
            + (file["sasl.mechanism"] == "PLAIN" ? "plain.PlainLoginModule" : "scram.ScramLoginModule")
            + $" required username={Escape(Json.Quote(User))} password=\"{Placeholder}\";",
        .. file.AuthorityFile is { } ca
            ? (string[])["ssl.truststore.type=PEM", $"ssl.truststore.location={Escape(ca)}"]
            : [],
    ];

    private string[] Librdkafka =>
    [
        .. Common,
        $"sasl.username={User}",
        $"sasl.password={Placeholder}",
        .. file.AuthorityFile is { } ca ? (string[])[$"ssl.ca.location={ca}"] : [],
    ];

    private string[] Amqp => amqp is var (scheme, addresses)
        ? [.. addresses.Select(address => $"{scheme}://{Uri.EscapeDataString(User)}:{Placeholder}@{address}/")]
        : [];

    /// <summary>Brokers advertise no AMQP address, so it is the port in their settings, at their Kafka host.</summary>
    public static async Task<(string Scheme, HostAndPort[] Addresses)?> FindAmqpAsync(
        BrokerClient client, ClusterDescription cluster, CancellationToken token)
    {
        (string scheme, List<HostAndPort> addresses) = ("amqp", []);
        foreach (BrokerDescription broker in cluster.Brokers)
        {
            try
            {
                var configs = (await client.Configs.DescribeAsync(ConfigResourceType.Broker, $"{broker.Id}", token))
                    .ToDictionary(each => each.Name, each => each.Value);
                if (HostAndPort.TryParse(configs.GetValueOrDefault("amqp.bind") ?? "", out HostAndPort bind))
                    addresses.Add(new(broker.Address.Host, bind.Port));
                if (configs.GetValueOrDefault("amqp.security.protocol") is "SSL" or "SASL_SSL")
                    scheme = "amqps";
            }
            catch (RequestException e)
                when (e.Code is ErrorCode.ClusterAuthorizationFailed or ErrorCode.BrokerNotAvailable)
            {
                // The other brokers' addresses are enough.
            }
        }

        return addresses is [] ? null : (scheme, [.. addresses]);
    }

    public JsonObject AddTo(JsonObject result)
    {
        (result["file"], result["caFile"]) = (file.Location, file.AuthorityFile);
        (result["java"], result["librdkafka"], result["amqp"]) = (Java.ToJson(), Librdkafka.ToJson(), Amqp.ToJson());
        return result;
    }

    public void Print()
    {
        Console.WriteLine($"Its credentials are in {file.Location}.");
        Section("The CLI", Shell.Command($"broker topic list --profile {file.Location}"));
        Section("The .NET SDK", $"ClientOptions.FromFile({Json.Quote(file.Location)})");
        Console.WriteLine();
        Console.WriteLine($"For other clients, replace {Placeholder} with the value of sasl.password in that file.");
        Section("Java", Java);
        Section("librdkafka", Librdkafka);
        Section(
            amqp is ("amqps", _) && file.AuthorityFile is { } ca ? $"AMQP, which must trust {ca}" : "AMQP",
            Amqp is [] ? ["No AMQP listener was found; the setting amqp.bind enables one."] : Amqp);

        static void Section(string title, params string[] lines)
        {
            Console.WriteLine();
            Console.WriteLine($"{title}:");
            Array.ForEach(lines, line => Console.WriteLine($"  {line}"));
        }
    }

    private static string Escape(string value) => value.Replace(@"\", @"\\", StringComparison.Ordinal);
}
