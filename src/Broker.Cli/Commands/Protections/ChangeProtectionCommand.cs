using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Queues;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Protections;

/// <summary><c>broker protection add</c> and <c>remove</c></summary>
internal sealed class ChangeProtectionCommand : ClientCommand
{
    private readonly Argument<string> _name = new("name") { Description = "A topic or queue, or the start of names" };
    private readonly Option<bool> _prefixed = new("--prefixed") { Description = "Treat the name as a prefix" };
    private readonly Option<string?> _host = QueueArgument.VirtualHost();
    private readonly bool _adds;

    public ChangeProtectionCommand(bool adds)
        : base(
            adds ? "add" : "remove",
            adds ? "Refuse every deletion, purge and change of configs that would discard data" : "Lift a protection")
    {
        _adds = adds;
        Arguments.Add(_name);
        Options.AddAll(_prefixed, _host, CommonOptions.Format(), DryRun.Option());
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        var protection = new Protection(parsed.GetRequiredValue(_name), parsed.GetValue(_prefixed));
        if (!protection.IsPrefix)
            protection = protection with { Name = await FindAsync(client, protection, parsed.GetValue(_host), token) };
        else if (parsed.GetValue(_host) is not null)
            throw new UsageException("use either --prefixed or --vhost; `broker vhost list` shows each host's prefix");
        if (await StopsAtAsync(
            $"{(_adds ? "protect" : "lift the protection of")} {protection}",
            check => ValidateAsync(check, client, protection, token)))
        {
            return;
        }

        (bool changed, int topics, Protection? remaining) = await (_adds
            ? client.Protections.AddAsync(protection, token: token)
            : client.Protections.RemoveAsync(protection, token));
        HasChangedRules = _adds || changed;
        parsed.PrintResult(
            new JsonObject { ["name"] = protection.Name, ["changed"] = changed, ["topics"] = topics },
            _adds ? $"{protection} is protected; that covers {topics} topic(s)"
            : changed ? $"lifted the protection of {protection}"
            : null);

        // A typo must look neither like a protection nor like its end.
        if (_adds && topics == 0)
        {
            string hint = protection.IsPrefix ? "" : "; for all names that start so, use --prefixed"
                + ". For a queue in a virtual host, pass --vhost. A transient queue cannot be protected";
            await Console.Error.WriteLineAsync($"broker: warning: no topic or queue matches it yet{hint}");
        }

        if (!_adds && !changed)
        {
            string remedy = remaining == protection with { IsPrefix = true }
                ? "to lift that of the prefix, add --prefixed"
                : "see 'broker protection list'";
            await Console.Error.WriteLineAsync($"broker: {protection} has no protection; {remedy}");
            ExitCode = 1;
        }

        if (remaining is not null)
            await Console.Error.WriteLineAsync($"broker: warning: the protection of {remaining} still covers it");
    }

    /// <summary>A name can be protected before its topic exists, and a queue may have been declared with it.</summary>
    private async Task<string> FindAsync(BrokerClient client, Protection given, string? host, CancellationToken token)
    {
        QueueName found = await QueueArgument.FindTopicOrQueueAsync(client, given.Name, host, token);
        bool keepsName = host is null && (found.Id == given.Name || found.Owner is not null
            || (!_adds && (await client.Protections.ListAsync(token)).Any(each => each.Protection == given)));
        return keepsName ? given.Name : QueueArgument.TopicOf(found);
    }

    private async Task ValidateAsync(
        Preflight check, BrokerClient client, Protection protection, CancellationToken token)
    {
        if (_adds)
        {
            if ((await client.Protections.AddAsync(protection, validateOnly: true, token)).Topics == 0)
                check.Warn("no topic or queue matches it yet");
            return;
        }

        await check.RequireClusterAsync(AclOperation.Alter);
        Preflight.Require(
            (await client.Protections.ListAsync(token)).Any(each => each.Protection == protection),
            ErrorCode.ResourceNotFound, $"{protection} has no protection; see 'broker protection list'");
    }
}
