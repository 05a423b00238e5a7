using Broker.Protocol.Admin.Health;

namespace Broker.Server.Configuration;

/// <summary>The files from which this process was started, as they are now. Reading them may block on a disk.</summary>
internal interface IStartFiles
{
    /// <summary>Whether the next start runs another executable, which may know other settings.</summary>
    bool IsExecutableReplaced { get; }

    /// <summary>Runs work that uses the other members, on a thread that may block.</summary>
    Task<T> RunAsync<T>(Func<T> read);

    /// <exception cref="ConfigurationException">The configuration is invalid.</exception>
    /// <exception cref="IOException">Its file is unreadable.</exception>
    BrokerOptions LoadOptions();

    /// <summary>The paths that changed since the start, apart from the configuration and the TLS files.</summary>
    IEnumerable<string> FindChanged();

    InstalledBundle? ReadBundle();
}
