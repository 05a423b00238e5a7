using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol;

namespace Broker.Cli.Commands.Queues;

/// <summary><c>broker queue trim QUEUE</c></summary>
internal sealed class TrimQueueCommand : ResultCommand
{
    private readonly Argument<string> _queue = new("queue") { Description = "The queue" };
    private readonly Option<string?> _host = QueueArgument.VirtualHost();

    public TrimQueueCommand()
        : base("trim", "Delete the finished jobs that other groups have not read yet; unfinished jobs stay")
    {
        Arguments.Add(_queue);
        Options.AddAll(_host, DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string queue = await QueueArgument.FindReplicatedAsync(
            client, new(parsed.GetRequiredValue(_queue), parsed.GetValue(_host)), token);
        if (await StopsAtAsync($"trim queue '{queue}'", ValidateAsync))
            return null;

        long deleted = await client.Queues.TrimAsync(queue, token);
        return new(new JsonObject { ["deleted"] = deleted }, $"deleted {deleted} finished job(s) of '{queue}'");

        async Task ValidateAsync(Preflight check)
        {
            await check.RequireTopicAsync(queue, AclOperation.Delete);
            Preflight.Require(
                await client.Queues.ExistsAsync(queue, token), ErrorCode.UnknownTopicOrPartition,
                $"no queue is named '{queue}'");
            check.Discard("the finished jobs that other groups have not read are deleted");
        }
    }
}
