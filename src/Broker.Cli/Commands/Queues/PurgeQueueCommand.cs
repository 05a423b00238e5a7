using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Queues;

/// <summary><c>broker queue purge GROUP</c></summary>
internal sealed class PurgeQueueCommand : ResultCommand
{
    private readonly Argument<string> _group = QueueArgument.Name();
    private readonly Option<string?> _host = QueueArgument.VirtualHost();
    private readonly Option<string?> _topic = new("--topic", "-t")
    {
        Description = "Default: a queue's own topic, or all topics of another share group",
    };

    private readonly Option<string?> _before = new("--before")
    {
        Description = $"Keep the jobs from this time on: {PositionText.TimeForms}",
    };

    public PurgeQueueCommand()
        : base("purge", "Discard waiting and delayed jobs, and unroutable retries; held jobs and dead letters stay")
    {
        Arguments.Add(_group);
        Options.AddAll(_host, _topic, _before, DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string group = parsed.GetRequiredValue(_group);
        DateTimeOffset? before = parsed.GetValue(_before) is { } time ? PositionText.ParseTime("--before", time) : null;
        QueueName queue = await QueueArgument.FindAsync(client, new(group, parsed.GetValue(_host)), token);
        Intent intent = new($"purge '{group}'{(before is null ? "" : $" before {before:u}")}", ValidateAsync)
        {
            Change = queue.Owner is null ? new(ProposedChange.Purge, ProposedChange.Queue, queue.Id) : null,
        };
        if (await StopsAtAsync(intent))
            return null;

        long purged = await client.Queues.PurgeAsync(queue.Id, parsed.GetValue(_topic), before, token);
        return new(new JsonObject { ["purged"] = purged }, $"purged {purged} job(s) from '{group}'");

        async Task ValidateAsync(Preflight check)
        {
            if (queue.Owner is not null)
            {
                check.Discard("its waiting messages are discarded");
                return;
            }

            // A peek would restart the queue's expiry.
            string? topic = parsed.GetValue(_topic) ?? (await check.FindTopicAsync(queue.Id))?.Name;
            IEnumerable<string> topics = topic is not null
                ? [topic]
                : (await client.Queues.DescribeAsync(queue.Id, token)).Partitions.Select(at => at.Partition.Topic);
            await check.RequireGroupAsync(queue.Id, AclOperation.Read);
            foreach (string each in topics.Distinct())
                await check.RequireTopicAsync(each, AclOperation.Read);
        }
    }
}
