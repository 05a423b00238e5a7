using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Model;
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
        Options.AddAll(_remoteStorage, CommonOptions.Format());
        SetAction(RunAsync);
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken stop)
    {
        BrokerOptions options = _config.Load(parsed, out IReadOnlyList<string> warnings);
        IReadOnlyList<string> found = parsed.GetValue(_skipStartupChecks)
            ? SecurityCheck.Run(
                options, BrokerEnvironment.Real(TimeProvider.System, new Random(), NullLoggerFactory.Instance))
            : StartupWarnings.Of(options);
        warnings = [.. warnings, .. found];
        if (warnings.Count > 0 && parsed.GetValue(_strict))
            throw new ConfigurationException(warnings);

        foreach (string warning in warnings)
            Console.Error.WriteLine($"warning: {warning}");

        OutputFormat format = parsed.GetFormat();
        format.Print(new(null, () => Print(options)));
        StoreCheck? store =
            await CheckRemoteStorageAsync(options, parsed.GetValue(_remoteStorage), format.ProgressWriter(), stop);
        parsed.PrintResult(ToJson(options, store, warnings), "The configuration is valid.");
    }

    private static string RoleOf(BrokerOptions options) =>
        options.MetadataVoters.Any(voter => voter.Id == options.Id) ? "voter" : "observer";

    private static void Print(BrokerOptions options)
    {
        Console.WriteLine($"broker: {options.Id} ({RoleOf(options)})");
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
    }

    private static JsonObject ToJson(BrokerOptions options, StoreCheck? store, IEnumerable<string> warnings) => new()
    {
        ["broker"] = options.Id.Value,
        ["role"] = RoleOf(options),
        ["dataDirectory"] = Path.GetFullPath(options.DataDirectory),
        ["listeners"] = options.Listeners.Select(listener => new JsonObject
        {
            ["name"] = listener.Name,
            ["bind"] = listener.Bind.ToString(),
            ["advertised"] = listener.Advertised.ToString(),
        }).ToJson(),
        ["peerBind"] = options.PeerBind.ToString(),
        ["peerAdvertised"] = options.PeerAdvertised.ToString(),
        ["peerAuthentication"] = SecurityCheck.DescribePeerAuthentication(options),
        ["httpBind"] = options.HttpBind?.ToString(),
        ["metadataVoters"] = options.MetadataVoters.Select(voter => voter.ToString()).ToJson(),
        ["aclsEnabled"] = options.Authorization.IsEnabled,
        ["principals"] = SecurityCheck.DescribePrincipals(options),
        ["remoteStorage"] = store is null ? null : new JsonObject
        {
            ["url"] = store.Url,
            ["tested"] = store.IsTested,
            ["owner"] = store.Owner?.ToString(),
            ["renewedAt"] = store.Renewed,
        },
        ["warnings"] = warnings.ToJson(),
    };

    private static async Task<StoreCheck?> CheckRemoteStorageAsync(
        BrokerOptions options, bool testsAccess, TextWriter progress, CancellationToken stop)
    {
        if (ObjectStores.UrlOf(options) is null && !testsAccess)
            return null;

        using IObjectStore store = ObjectStores.Open(options, TimeProvider.System, new Random());
        progress.WriteLine($"remote storage: {store.Url}{(testsAccess ? "" : " (test it with --remote-storage)")}");
        if (!testsAccess)
            return new(store.Url, IsTested: false, null, null);

        await AccessTest.RunAsync(store, new Random(), stop);
        progress.WriteLine("remote storage access: ok");
        var owner = (await StoreOwnership.ReadAsync(store, stop)).OrThrow();
        progress.WriteLine(owner is null
            ? "remote storage owner: none"
            : $"remote storage owner: cluster {owner.Cluster}, last renewed {owner.Renewed:u}");
        return new(store.Url, IsTested: true, owner?.Cluster, owner?.Renewed);
    }

    private sealed record StoreCheck(string Url, bool IsTested, ClusterId? Owner, DateTimeOffset? Renewed);
}
