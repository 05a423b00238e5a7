using Broker.Model;
using Broker.Testing;
using Spectre.Console;

namespace Broker.Cli.Commands.Dev;

/// <summary>What is shown once the cluster is ready: who is there, and what to try.</summary>
internal static class DevBanner
{
    public static void Show(TestCluster cluster, HostAndPort http, DevAmqp amqp)
    {
        IReadOnlyList<TestBroker> brokers = cluster.Brokers;
        var table = new Table().Border(TableBorder.Rounded).Title("Three brokers, ready");
        table.AddColumns("broker", "clients", "peers", "");
        foreach (TestBroker broker in brokers)
        {
            bool leads = brokers[0].Node.MetadataLeader == broker.Options.Id;
            table.AddRow(
                broker.Options.Id.ToString(),
                broker.Options.Listeners[0].Advertised.ToString(),
                broker.Options.PeerAdvertised.ToString(),
                leads ? "metadata leader" : "");
        }

        AnsiSupport colors = Console.IsOutputRedirected ? AnsiSupport.No : AnsiSupport.Detect;
        AnsiConsole.Create(new AnsiConsoleSettings { Ansi = colors }).Write(table);
        Console.WriteLine($"Console: http://{http}/");
        Console.WriteLine($"Metrics: http://{http}/metrics");
        Console.WriteLine($"Health:  http://{http}/health/ready");
        IEnumerable<HostAndPort> queues = brokers.Select(each => each.Address with { Port = amqp.PortOf(each.Id) });
        Console.WriteLine($"AMQP:    {string.Join(' ', queues.Select(address => $"amqp://{address}"))}");
        Console.WriteLine($"Schemas: {cluster.SchemaRegistryUrl}");
        HostAndPort first = brokers[0].Options.Listeners[0].Advertised;
        Console.WriteLine("Try, in another terminal:");
        Console.WriteLine($"  kcat -L -b {first}");
        Console.WriteLine($"  echo hello | kcat -P -b {first} -t greetings");
        Console.WriteLine($"  kcat -C -b {first} -t greetings -o beginning -e");
        Console.WriteLine("Ctrl-C stops them.");
    }
}
