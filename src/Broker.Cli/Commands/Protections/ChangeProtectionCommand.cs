using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Protections;

/// <summary><c>broker protection add</c> and <c>remove</c></summary>
internal sealed class ChangeProtectionCommand : ClientCommand
{
    private readonly Argument<string> _name = new("name") { Description = "A topic or queue, or the start of names" };
    private readonly Option<bool> _prefixed = new("--prefixed") { Description = "Treat the name as a prefix" };
    private readonly Option<OutputFormat> _format = CommonOptions.Format();
    private readonly bool _adds;

    public ChangeProtectionCommand(bool adds)
        : base(
            adds ? "add" : "remove",
            adds ? "Refuse every deletion, purge and change of configs that would discard data" : "Lift a protection")
    {
        _adds = adds;
        Arguments.Add(_name);
        Options.AddAll(_prefixed, _format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        var protection = new Protection(parsed.GetRequiredValue(_name), parsed.GetValue(_prefixed));
        (bool changed, int topics, Protection? remaining) = await (_adds
            ? client.Protections.AddAsync(protection, token: token)
            : client.Protections.RemoveAsync(protection, token));
        HasChangedRules = _adds || changed;
        if (parsed.GetValue(_format) == OutputFormat.Json)
            Json.Print(new JsonObject { ["name"] = protection.Name, ["changed"] = changed, ["topics"] = topics });
        else if (_adds)
            Console.WriteLine($"{protection} is protected; that covers {topics} topic(s)");
        else if (changed)
            Console.WriteLine($"lifted the protection of {protection}");

        // A typo must look neither like a protection nor like its end.
        if (_adds && topics == 0)
        {
            string hint = protection.IsPrefix ? "" : "; for all names that start so, use --prefixed"
                + ". For a queue in a virtual host, use the topic that 'broker vhost describe' shows";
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
}
