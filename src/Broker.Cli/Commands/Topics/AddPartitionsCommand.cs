using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;

namespace Broker.Cli.Commands.Topics;

/// <summary><c>broker topic add-partitions</c></summary>
internal sealed class AddPartitionsCommand : ResultCommand
{
    private const string OrderedPartitions = "broker.ordered.partitions";

    private readonly Argument<string> _topic = CommonOptions.Topic();
    private readonly Option<int?> _total = new("--partitions", "-p", "--total")
    {
        Description = "The new total number of partitions",
        Required = true,
    };

    public AddPartitionsCommand()
        : base("add-partitions", "Increase a topic's partition count; keys may then map to other partitions")
    {
        Arguments.Add(_topic);
        Options.Add(_total);
        Options.Add(DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string name = parsed.GetRequiredValue(_topic);
        int total = parsed.GetAtLeast(_total, 1).GetValueOrDefault();
        if (await StopsAtAsync(
            $"grow topic '{name}' to {CountText.Of(total, "partition")}",
            check => check.AddPartitionsAsync(name, total)))
        {
            return null;
        }

        await client.Admin.AddPartitionsAsync(name, total, token);
        int? ordered = await FindOrderedPartitionsAsync(client, name, total, token);
        string[] advice =
        [
            $"ordered groups stay in the first {ordered} to keep their order, unless a stock Kafka client "
                + "produces them",
            "to spread them, stop the producers, let the jobs finish, and run: "
                + Shell.Command($"broker topic alter {name} -c {OrderedPartitions}={total}"),
        ];
        JsonObject json = new() { ["name"] = name, ["partitions"] = total, ["orderedPartitions"] = ordered };
        return new(json, $"topic '{name}' now has {CountText.Of(total, "partition")}")
        {
            Warnings = ordered < total ? advice : [],
        };
    }

    /// <summary>Null if the configs cannot be read, which must not make the finished change look failed.</summary>
    private static async Task<int?> FindOrderedPartitionsAsync(
        BrokerClient client, string name, int total, CancellationToken token)
    {
        try
        {
            var configs = await client.Admin.DescribeTopicConfigsAsync(name, token);
            string? text = configs.GetValueOrDefault(OrderedPartitions);
            return int.TryParse(text, CultureInfo.InvariantCulture, out int count) && count > 0 ? count : total;
        }
        catch (Exception e) when (e is RequestException or UnreachableException)
        {
            return null;
        }
    }
}
