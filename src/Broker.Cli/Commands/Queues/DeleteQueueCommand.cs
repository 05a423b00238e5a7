using System.CommandLine;
using Broker.Cli.Commands.Exchanges;
using Broker.Client;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Queues;

/// <summary><c>broker queue delete GROUP</c></summary>
internal sealed class DeleteQueueCommand : ClientCommand
{
    private readonly Argument<string> _group = QueueArgument.Name();
    private readonly Option<string?> _topic = new("--topic", "-t")
    {
        Description = "Delete only the group's delivery state for this topic",
    };

    private readonly Option<bool> _force = new("--force")
    {
        Description = "Also discard unfinished jobs, dead letters, and records that other groups have not read",
    };

    private readonly Option<string?> _host = new("--vhost")
    {
        Description = "Find the queue by its AMQP 0-9-1 name in this virtual host, and cancel its consumers",
    };

    public DeleteQueueCommand()
        : base("delete", "Delete an empty queue with its topics, or another share group's state; stop workers first")
    {
        Arguments.Add(_group);
        Options.AddAll(_topic, _force, _host, CommonOptions.Format(), DryRun.Option(), LossConsent.AcceptOption());
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string group, string? topic) = (parsed.GetRequiredValue(_group), parsed.GetValue(_topic));
        string? host = parsed.GetValue(_host);
        if (topic is not null && host is not null)
            throw new UsageException("use either --vhost or --topic");
        if (host is null)
        {
            // A transient queue has only its declaration.
            QueueName found = await QueueArgument.FindAsync(client, new(group), token);
            bool isDeclaration = found.Owner is not null && topic is null;
            (group, host) = isDeclaration ? (found.Name!, found.VirtualHost) : (found.Id, null);
        }

        ProposedChange change = host is not null
            ? new(ProposedChange.Delete, ProposedChange.DeclaredQueue, group) { Host = host }
            : new(ProposedChange.Delete, ProposedChange.Queue, group);
        string id = host is null ? group : TopologyNames.PrefixOf(host) + group;
        Intent intent = new(
            topic is null ? $"delete queue or share group '{group}'" : $"delete the state of '{topic}' in '{group}'",
            check => ValidateAsync(check, client, change, parsed, token))
        {
            Change = topic is null ? change with { ChecksContents = !parsed.GetValue(_force) } : null,
            NameOfLoss = topic is null && (host is not null || await QueueArgument.IsTopicAsync(client, group, token))
                ? Intent.OfSideEffects(NamedLoss.NameOfTopic(id))
                : null,
        };
        if (await StopsAtAsync(intent))
            return;

        if (host is not null)
        {
            bool existed = await client.Exchanges.DeleteQueueAsync(group, host, parsed.GetValue(_force), token);
            ExitCode = DeclarationOutput.PrintDeletion(parsed, TopologyNames.OfQueue(host, group), existed);
            return;
        }

        DeleteQueueResponse result = new(WasQueue: false);
        if (topic is null)
            result = await client.Queues.DeleteWithResultAsync(group, parsed.GetValue(_force), token);
        else
            await client.Queues.DeleteOffsetsAsync(group, topic, token);
        parsed.PrintResult(
            new() { ["deleted"] = group, ["topic"] = topic, ["keptTopic"] = result.KeptTopic },
            result.WasQueue
                ? $"deleted queue '{group}' and its {(result.KeptTopic is null ? "topics" : "topic")}"
                : $"deleted {(topic is null ? "" : $"the state of '{topic}' in ")}share group '{group}'");
        if (result.Note is not null)
            Console.Error.WriteLine(result.Note);
    }

    private async Task ValidateAsync(
        Preflight check, BrokerClient client, ProposedChange change, ParseResult parsed, CancellationToken token)
    {
        QueueName found = await client.Queues.FindAsync(new(change.Name, change.Host), token);
        if (found.Owner is not null)
            return;
        if (change.Host is null)
            await check.RequireEmptyGroupAsync(found.Id);
        if (parsed.GetValue(_topic) is null && await check.FindTopicAsync(found.Id) is not null)
            await check.RequireTopicAsync(found.Id, AclOperation.Delete);
    }
}
