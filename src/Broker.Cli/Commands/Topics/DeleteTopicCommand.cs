using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Queues;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Topics;

/// <summary><c>broker topic delete</c></summary>
internal sealed class DeleteTopicCommand : ResultCommand
{
    private readonly Argument<string> _topic = CommonOptions.Topic();
    private readonly Option<bool> _ifExists = new("--if-exists") { Description = "Succeed if the topic is missing" };

    private readonly Option<bool> _force = new("--force")
    {
        Description = "Delete the topic of a queue even if it has workers, unfinished jobs or unread records",
    };

    public DeleteTopicCommand()
        : base("delete", "Delete a topic with all its records")
    {
        Arguments.Add(_topic);
        Options.AddAll(_ifExists, _force, DryRun.Option(), LossConsent.AcceptOption());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string name = parsed.GetRequiredValue(_topic);
        (bool existed, bool force) = (true, parsed.GetValue(_force));
        try
        {
            Intent intent = new($"delete topic '{name}'", check => check.RequireTopicAsync(name, AclOperation.Delete))
            {
                Change = new(ProposedChange.Delete, ProposedChange.Topic, name) { ChecksContents = !force },
                NameOfLoss = await QueueArgument.IsTopicAsync(client, name, token)
                    ? Intent.OfSideEffects(NamedLoss.NameOfTopic(name))
                    : null,
            };
            if (await StopsAtAsync(intent))
                return null;

            await client.Admin.DeleteTopicAsync(name, force, token);
        }
        catch (RequestException e) when (e.Code == ErrorCode.UnknownTopicOrPartition && parsed.GetValue(_ifExists))
        {
            existed = false;
        }

        return new(
            new JsonObject { ["name"] = name, ["deleted"] = existed },
            existed ? $"deleted topic '{name}'" : $"topic '{name}' does not exist");
    }
}
