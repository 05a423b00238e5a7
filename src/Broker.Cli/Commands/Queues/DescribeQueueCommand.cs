using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Groups;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Queues;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;

namespace Broker.Cli.Commands.Queues;

/// <summary><c>broker queue describe GROUP</c></summary>
internal sealed class DescribeQueueCommand : WatchableCommand
{
    private readonly Argument<string> _group = QueueArgument.Name();
    private readonly Option<string?> _host = QueueArgument.VirtualHost();

    public DescribeQueueCommand()
        : base("describe", "Show a queue's consumers, configs, backlog and dead letters", "until interrupted")
    {
        Arguments.Add(_group);
        Options.Add(_host);
    }

    public static async Task<Result> DescribeAsync(BrokerClient client, QueueName name, CancellationToken token)
    {
        string group = name.Id;
        QueueDescription queue = await client.Queues.DescribeAsync(group, token);
        QueueUsage? usage = await client.Queues.DescribeUsageAsync(group, token);

        // Configs need a permission of their own.
        IReadOnlyList<ConfigEntry>? configs =
            await client.Queues.DescribeConfigsAsync(group, token).OrNullAsync(ErrorCode.GroupAuthorizationFailed);
        JsonObject json = QueueFigures.Of(queue.Partitions).AddTo(new()
        {
            ["id"] = queue.Id,
            ["name"] = name.Name,
            ["virtualHost"] = name.VirtualHost,
            ["state"] = queue.State,
            ["protocolType"] = "share",
            ["coordinator"] = queue.Coordinator.Value,
            ["configs"] = configs?.ToDictionary(config => config.Name, config => config.Value).ToJson(),
            ["policies"] = JsonValue.Create(usage?.Policies, JsonTypes.Default.QueuePolicies),
            ["members"] = queue.Members.Select(DescribeGroupCommand.ForMachines).ToJson(),
            ["consumers"] = JsonValue.Create(usage?.Consumers ?? [], JsonTypes.Default.IReadOnlyListQueueReceiver),
            ["activeConsumer"] = JsonValue.Create(usage?.ActiveConsumer, JsonTypes.Default.ActiveConsumer),
            ["deadLetters"] = usage?.DeadLetters,
            ["readers"] = JsonValue.Create(usage?.Readers ?? [], JsonTypes.Default.IReadOnlyListQueueReader),
            ["partitions"] = queue.Partitions.Select(ToJson).ToJson(),
        });
        GroupLags lags = await GroupLags.ReadAsync(client, group, token);
        return new(lags.AddTo(json, group), () => Print(name, queue, usage, configs ?? [], lags.Line(group)))
        {
            Warnings = [lags.Warning],
        };
    }

    protected override async Task<bool> ShowAsync(
        BrokerClient client, ParseResult parsed, OutputFormat format, CancellationToken token)
    {
        QueueName name =
            await QueueArgument.FindAsync(client, new(parsed.GetRequiredValue(_group), parsed.GetValue(_host)), token);
        format.Print(await (name.Owner is null
            ? DescribeAsync(client, name, token)
            : DescribeTransientAsync(client, name, token)));
        return false;
    }

    private static async Task<Result> DescribeTransientAsync(
        BrokerClient client, QueueName name, CancellationToken token)
    {
        string subject = $"transient {TopologyNames.OfQueue(name.VirtualHost!, name.Name!)}";
        QueueSummary queue = (await client.Queues.ListCountsAsync(new(Id: name.Id), token)).Queues.SingleOrDefault()
            ?? throw new RequestException(
                ErrorCode.UnknownTopicOrPartition, $"{subject} can't be described", "it has just ended");
        QueueFigures figures = QueueFigures.Of(queue);
        JsonObject json = figures.AddTo(new()
        {
            ["id"] = name.Id,
            ["name"] = name.Name,
            ["virtualHost"] = name.VirtualHost,
            ["owner"] = name.Owner,
            ["state"] = queue.State,
            ["consumerCount"] = queue.Consumers,
            ["members"] = new JsonArray(),
            ["consumers"] = new JsonArray(),
            ["partitions"] = new JsonArray(),
        });
        string state = QueueFigures.StateOf(queue.State, queue.Consumers);
        return new(
            json,
            $"{subject}  state {state}  broker {name.Owner}",
            "",
            new TextTable(
                ["CONSUMERS", .. QueueFigures.Columns, QueueFigures.PendingColumn],
                [[QueueFigures.Text(queue.Consumers), .. figures.Cells(), QueueFigures.Text(figures.Pending)]]),
            queue.Backlog is null ? $"broker {name.Owner} did not report the counts" : null);
    }

    private static void Print(
        QueueName name, QueueDescription queue, QueueUsage? usage, IReadOnlyList<ConfigEntry> configs, string? lag)
    {
        int consumers = QueueReceiver.Count(queue.Members.Count, usage?.Consumers ?? []);
        string state = QueueFigures.StateOf(queue.State, consumers);
        Console.WriteLine($"share group {queue.Id}  state {state}  coordinator {queue.Coordinator}");
        if (name is { Name: { } declared, VirtualHost: { } declaredIn })
            Console.WriteLine($"declared as {TopologyNames.OfQueue(declaredIn, declared)}");
        foreach (ConfigEntry config in configs.Where(config => !config.IsDefault))
            Console.WriteLine($"  {config.Name}={config.Value}");
        PolicyOptions.Print(usage?.Policies);
        if (usage?.ActiveConsumer is (var clientId, var host, var isExclusive))
            Console.WriteLine($"{(isExclusive ? "exclusive" : "active")} consumer '{clientId}' at {host}");
        if (lag is not null)
            Console.WriteLine(lag);
        if (usage?.DeadLetters is { } count)
        {
            string? topic = configs.FirstOrDefault(each => each.Name == DeadLetterConfigs.GroupConfig)?.Value;
            Console.WriteLine($"dead letters {count}{(topic is null ? "" : $" in {topic}")}");
        }

        foreach ((string? group, long jobs) in usage?.Readers ?? [])
        {
            Console.WriteLine($"{(group is null ? "another group" : $"group '{group}'")} keeps {jobs} finished job(s) "
                + $"on disk until it reads them; `{Shell.Command($"broker queue trim {queue.Id}")}` deletes them");
        }

        if (usage is { Consumers.Count: > 0 })
        {
            Console.WriteLine();
            TextTable.Print(["PROTOCOL", "CLIENT", "HOST", "BROKER", "RECEIVERS"], usage.Consumers.Select(Row));
        }

        if (queue.Members.Count > 0)
        {
            Console.WriteLine();
            TextTable.Print(
                ["MEMBER", "CLIENT", "HOST", "ASSIGNED"],
                queue.Members.Select(m => new[] { m.Id, m.ClientId, m.Host, string.Join(' ', m.Assigned ?? []) }));
        }

        Console.WriteLine();
        TextTable.Print(["TOPIC", "PARTITION", "START", .. QueueFigures.Columns], queue.Partitions.Select(Row));
        foreach (QueueProgress progress in queue.Partitions.Where(each => each.Error is not null))
            Console.WriteLine($"{progress.Partition}: {progress.Error}");
        foreach (QueueProgress progress in queue.Partitions.Where(each => each.PendingDeadLetters > 0))
        {
            Console.WriteLine(
                $"{progress.Partition}: "
                + $"{CountText.Of(progress.PendingDeadLetters, "dead letter is", "dead letters are")} pending: "
                + (progress.DeadLetterError ?? "being written"));
        }
    }

    private static JsonObject ToJson(QueueProgress progress) => QueueFigures.Of(progress).AddTo(new()
    {
        ["topic"] = progress.Partition.Topic,
        ["partition"] = progress.Partition.Partition,
        ["startOffset"] = progress.StartOffset?.Value,
        ["deadLetterError"] = progress.DeadLetterError,
        ["error"] = progress.Error,
    });

    private static string[] Row(QueueReceiver consumer) =>
    [
        consumer.Protocol, consumer.ClientId, consumer.Host, QueueFigures.Text(consumer.Broker),
        QueueFigures.Text(consumer.Receivers),
    ];

    private static string[] Row(QueueProgress progress) =>
    [
        progress.Partition.Topic, QueueFigures.Text(progress.Partition.Partition),
        QueueFigures.Text(progress.StartOffset?.Value), .. QueueFigures.Of(progress).Cells(),
    ];
}
