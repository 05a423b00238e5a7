using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin;

namespace Broker.Cli.Commands.Queues;

/// <summary><c>broker queue release GROUP</c></summary>
internal sealed class ReleaseJobsCommand : ResultCommand
{
    private readonly Argument<string> _group = QueueArgument.Name();
    private readonly Option<string?> _host = QueueArgument.VirtualHost();
    private readonly Option<string?> _heldFor = new("--held-for")
    {
        Description = "How long a receiver must have left its oldest job unsettled; default: 10m",
    };

    public ReleaseJobsCommand()
        : base("release", "Take jobs back from stalled consumers, so that other workers get them")
    {
        Arguments.Add(_group);
        Options.AddAll(_host, _heldFor, DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        TimeSpan heldFor = parsed.GetDuration(_heldFor) ?? TimeSpan.FromMinutes(10);
        QueueName queue =
            await QueueArgument.FindAsync(client, new(parsed.GetRequiredValue(_group), parsed.GetValue(_host)), token);
        string group = queue.Id;
        string action = $"release the jobs that consumers of '{group}' have held for {heldFor}";
        if (await StopsAtAsync(action, _ => RequireAsync()))
            return null;

        ReleaseJobsResponse result = await client.Queues.ReleaseAsync(group, heldFor, token);
        if (result.Consumers == 0)
            await RequireAsync();
        return new(
            new JsonObject { ["consumers"] = result.Consumers, ["jobs"] = result.Jobs },
            result.Consumers == 0
                ? $"no receiver of '{group}' has stalled for that long; see --held-for"
                : $"released {result.Jobs} job(s) of {result.Consumers} receiver(s)");

        // Fails for a mistyped name. A transient queue has been found already.
        Task RequireAsync() => queue.Owner is null ? client.Queues.DescribeAsync(group, token) : Task.CompletedTask;
    }
}
