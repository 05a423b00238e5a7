using Broker.Model;
using Broker.Server.Configuration;
using Broker.Testing;

namespace Broker.Server.Tests.Node;

/// <summary>A broker of a test cluster whose flushes can fail and whose host can reboot.</summary>
internal sealed class NodeUnderTest(Func<TestBroker> broker)
{
    private Action<FaultyFiles>? _inject;

    public BrokerOptions Options => broker().Options;

    public BrokerId Id => broker().Options.Id;

    public HostAndPort Address => broker().Address;

    public BrokerNode? Current => broker().Node;

    public FaultyFiles Files { get; private set; } = null!;

    /// <summary>The run of the kernel that it believes to be on; null for the true one.</summary>
    public string? Boot { get; set; }

    public bool AwaitsExistingCluster { get; set; }

    public bool IsUp => broker().IsRunning;

    /// <summary>The fatal error that ended the broker, if any.</summary>
    public Exception? Failure => IsUp ? null : broker().Exited.Result;

    public void Start(Action<FaultyFiles>? inject = null)
    {
        _inject = inject;
        broker().Start();
    }

    /// <summary>Takes effect at the next start.</summary>
    public void Set(string key, string value) => broker().Configure(new Dictionary<string, string> { [key] = value });

    /// <summary>Completes when it has ended, for whatever reason.</summary>
    public Task EndedAsync() => broker().Exited;

    public Task StopAsync() => broker().StopAsync();

    public Task KillAsync() => broker().KillAsync();

    public BrokerEnvironment Configure(BrokerEnvironment environment)
    {
        Files = new FaultyFiles(environment.Files);
        _inject?.Invoke(Files);
        return environment.WithFiles(Files) with
        {
            BootId = Boot ?? environment.BootId,
            AwaitsExistingCluster = AwaitsExistingCluster,
        };
    }
}
