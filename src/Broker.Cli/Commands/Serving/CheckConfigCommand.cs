using System.CommandLine;
using Broker.Server.Configuration;
using Broker.Server.Node;
using Broker.Tiering.Stores;

namespace Broker.Cli.Commands.Serving;

/// <summary>
/// <c>broker config check</c>: validates a configuration. Accepts no connection and writes no file, and contacts the
/// object store only on request.
/// </summary>
internal sealed class CheckConfigCommand : Command
{
    private readonly ConfigOptions _config = new();

    private readonly Option<bool> _strict = new("--strict") { Description = "Treat warnings as errors" };

    private readonly Option<bool> _remoteStorage = new("--remote-storage")
    {
        Description = "Also write, read, list and delete a test object at remote.storage.url",
    };

    public CheckConfigCommand()
        : base("check", "Validate the configuration that 'broker serve' would use, without starting the broker")
    {
        _config.AddTo(this);
        Options.Add(_strict);
        Options.Add(_remoteStorage);
        SetAction(RunAsync);
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken stop)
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
        await CheckRemoteStorageAsync(options, parsed.GetValue(_remoteStorage), stop);
        Console.WriteLine("The configuration is valid.");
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
