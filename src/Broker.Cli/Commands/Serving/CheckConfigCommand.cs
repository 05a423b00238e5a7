using System.CommandLine;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Node;
using Broker.Tiering.Stores;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Cli.Commands.Serving;

/// <summary>
/// <c>broker config check</c>: validates a configuration. Accepts no connection and writes no file, and contacts the
/// object store only on request.
/// </summary>
internal sealed class CheckConfigCommand : Command
{
    private readonly ConfigOptions _config = new();

    private readonly Option<bool> _strict = new("--strict") { Description = "Treat warnings as errors" };

    private readonly Option<bool> _skipStartupChecks = new("--skip-startup-checks")
    {
        Description = "Validate the settings, key files and open ports only, as in a CI job. Skips the checks of "
            + "data.dir, addresses, limits, certificate validity, the peer secret and the HTTP API",
    };

    private readonly Option<bool> _remoteStorage = new("--remote-storage")
    {
        Description = "Also write, read, list and delete a test object at remote.storage.url",
    };

    public CheckConfigCommand()
        : base("check", "Validate the configuration that 'broker serve' would use, without starting the broker")
    {
        _config.AddTo(this);
        Options.Add(_strict);
        Options.Add(_skipStartupChecks);
        Options.Add(_remoteStorage);
        SetAction(RunAsync);
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken stop)
    {
        BrokerOptions options = _config.Load(parsed, out IReadOnlyList<string> warnings);
        IReadOnlyList<string> found =
            parsed.GetValue(_skipStartupChecks) ? OpenPortWarnings(options) : StartupWarnings.Of(options);
        warnings = [.. warnings, .. found];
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
        if (SecurityCheck.DescribePrincipals(options) is { } principals)
            Console.WriteLine($"principals: {principals}");
        await CheckRemoteStorageAsync(options, parsed.GetValue(_remoteStorage), stop);
        Console.WriteLine("The configuration is valid.");
    }

    /// <exception cref="ConfigurationException">A certificate, key or password file cannot be loaded.</exception>
    private static IReadOnlyList<string> OpenPortWarnings(BrokerOptions options)
    {
        var environment = BrokerEnvironment.Real(TimeProvider.System, new Random(), NullLoggerFactory.Instance);
        return SecurityCheck.Run(options, environment) is { Count: > 0 } open
            ? [$"Other hosts can connect without authentication to {string.Join(", ", open)}."]
            : [];
    }

    private static async Task CheckRemoteStorageAsync(BrokerOptions options, bool testsAccess, CancellationToken stop)
    {
        if (ObjectStores.UrlOf(options) is null && !testsAccess)
            return;

        using IObjectStore store = ObjectStores.Open(options, TimeProvider.System, new Random());
        Console.WriteLine($"remote storage: {store.Url}{(testsAccess ? "" : " (test it with --remote-storage)")}");
        if (!testsAccess)
            return;

        await AccessTest.RunAsync(store, new Random(), stop);
        Console.WriteLine("remote storage access: ok");
        Console.WriteLine((await StoreOwnership.ReadAsync(store, stop)).OrThrow() is { } owner
            ? $"remote storage owner: cluster {owner.Cluster}, last renewed {owner.Renewed:u}"
            : "remote storage owner: none");
    }
}
