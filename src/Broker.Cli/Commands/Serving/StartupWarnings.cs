using System.Runtime.InteropServices;
using System.Text;
using Broker.HttpApi;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Node;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Cli.Commands.Serving;

/// <summary>Builds a broker as <c>serve</c> does, without running it, and collects the warnings that it logs.</summary>
internal sealed class StartupWarnings : ILoggerFactory, ILogger
{
    private const int ReadWriteSearch = 7;

    private readonly List<string> _warnings = [];

    /// <exception cref="ConfigurationException">A certificate, key or password file is unusable.</exception>
    public static IReadOnlyList<string> Of(BrokerOptions options)
    {
        using var log = new StartupWarnings();
        var environment = BrokerEnvironment.Real(TimeProvider.System, new Random(), log);
        var node = new BrokerNode(options, environment);
        if (options is { ServesHttpApi: true, HttpBind: { } bind })
            HttpApiServer.WarnIfExposed(new(bind, () => node, log), node);
        if (HostPlatform.UsesPortableIo)
            BrokerService.LogPortableIo(log);
        if (Unwritable(Path.GetFullPath(options.DataDirectory)) is { } problem)
        {
            log._warnings.Add(
                $"data.dir: {problem}. If the broker will run on another machine, add --skip-startup-checks.");
        }

        if (StoredLevel.DescribeRaise(options.DataDirectory, environment) is { } raise)
            log._warnings.Add(raise);
        return [.. GcVariables.Warnings(), .. log._warnings, .. StartupCheck.Run(options, environment)];
    }

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
            _warnings.Add(formatter(state, exception));
    }

    public void Dispose()
    {
    }

    /// <summary>The broker creates a missing directory, so the nearest one that exists decides.</summary>
    private static string? Unwritable(string path)
    {
        while (!Path.Exists(path) && Path.GetDirectoryName(path) is { } parent)
            path = parent;
        if (!Directory.Exists(path))
            return $"{path} is not a directory";

        return OperatingSystem.IsWindows() || Access(Encoding.UTF8.GetBytes(path + '\0'), ReadWriteSearch) == 0
            ? null
            : $"user {Environment.UserName} cannot write to {path}; change its owner, or run as the broker's user";
    }

    [DllImport("libc", EntryPoint = "access")]
    private static extern int Access(byte[] path, int mode);
}
