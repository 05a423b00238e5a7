using Broker.Client;

namespace Broker.Workflows.Deployment.Restarting;

/// <summary>The operator's command that restarts or upgrades one broker.</summary>
internal interface IHostCommand
{
    /// <summary>The program and its arguments.</summary>
    /// <exception cref="UsageException">The host name could be taken for an option or for shell code.</exception>
    string[] For(BrokerDescription broker);

    /// <summary>Returns the exit code. It has no timeout, because it may install a package, or prompt.</summary>
    Task<int> RunAsync(BrokerDescription broker, CancellationToken token);
}
