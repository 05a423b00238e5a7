using System.CommandLine;
using Broker.Server.Configuration;
using Broker.Server.Node;

namespace Broker.Cli.Commands.Serving;

/// <summary><c>broker config check</c>: validates a configuration. Accepts no connection, writes no file.</summary>
internal sealed class CheckConfigCommand : Command
{
    private readonly ConfigOptions _config = new();

    private readonly Option<bool> _strict = new("--strict") { Description = "Treat warnings as errors" };

    public CheckConfigCommand()
        : base("check", "Validate the configuration that 'broker serve' would use, without starting the broker")
    {
        _config.AddTo(this);
        Options.Add(_strict);
        SetAction(Run);
    }

    private void Run(ParseResult parsed)
    {
        BrokerOptions options = _config.Load(parsed, out IReadOnlyList<string> warnings);
        warnings = [.. warnings, .. StartupWarnings.Of(options)];
        if (warnings.Count > 0 && parsed.GetValue(_strict))
            throw new ConfigurationException(warnings);
        foreach (string warning in warnings)
            Console.Error.WriteLine($"warning: {warning}");

        bool votes = options.MetadataVoters.Any(voter => voter.Id == options.Id);
        Console.WriteLine($"broker: {options.Id} ({(votes ? "voter" : "observer")})");
        Console.WriteLine($"data directory: {Path.GetFullPath(options.DataDirectory)}");
        foreach (ListenerOptions listener in options.Listeners)
            Console.WriteLine($"listener {listener.Name}: {listener.Bind}, advertised as {listener.Advertised}");
        Console.WriteLine($"peer listener: {options.PeerBind}, advertised as {options.PeerAdvertised}");
        Console.WriteLine($"peer authentication: {SecurityCheck.DescribePeerAuthentication(options)}");
        Console.WriteLine($"HTTP: {options.HttpBind?.ToString() ?? "off"}");
        Console.WriteLine($"metadata voters: {string.Join(',', options.MetadataVoters)}");
        Console.WriteLine($"ACLs: {(options.Authorization.IsEnabled ? "on" : "off")}");
        Console.WriteLine("The configuration is valid.");
    }
}
