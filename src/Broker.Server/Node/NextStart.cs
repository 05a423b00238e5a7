using System.Diagnostics.Metrics;
using Broker.Protocol.Admin.Health;
using Broker.Replication;
using Broker.Server.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Server.Node;

/// <summary>
/// Loads the configuration, certificates and secrets as a restart would, and compares them with those in use. It
/// changes nothing in the running broker. Thread-safe.
/// </summary>
internal sealed class NextStart(BrokerOptions running, NodeSecurity security, BrokerEnvironment environment)
{
    /// <summary>Shorter than the time for which another broker waits for the result.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    private readonly Lock _gate = new();
    private Task<StartReport>? _inFlight;

    public async Task<StartReport> CheckAsync(CancellationToken token)
    {
        if (environment.StartFiles is not { } files)
            return new([], []) { CertificateExpiry = security.FirstExpiry };

        // Callers share a check, so that a hung disk blocks only one thread.
        Task<StartReport> check;
        lock (_gate)
            check = _inFlight = _inFlight is { IsCompleted: false } ? _inFlight : files.RunAsync(() => Check(files));

        return await check.WithinAsync(Timeout, environment.Time, token)
            ? await check
            : new([Obstacle($"its files were not read within {Timeout.TotalSeconds:0} s. Check their disk")], []);
    }

    private StartReport Check(IStartFiles files)
    {
        BrokerOptions next = running;
        List<string> problems = [];
        try
        {
            next = files.LoadOptions();
        }
        catch (Exception e) when (e is ConfigurationException or IOException or UnauthorizedAccessException)
        {
            // The error is not quoted, because it may quote a misplaced secret.
            if (e is not ConfigurationException || !files.IsExecutableReplaced)
                problems.Add("its configuration is invalid or unreadable. Run 'broker config check' on its host");
        }

        problems.AddRange(CheckSecurity(next));
        problems.AddRange(StartupCheck.RunBeside(running, next, environment));

        // Only a start needs the list of voters: a running broker learns them from the cluster.
        IEnumerable<string> settings = running.Given.Keys.Union(next.Given.Keys).Except([Settings.Voters.Key])
            .Where(key => running.Given.GetValueOrDefault(key) != next.Given.GetValueOrDefault(key));
        return new(
            [.. problems.Select(problem => Obstacle(next.Secrets.Redact(problem)))],
            [.. settings.Order(StringComparer.Ordinal), .. files.FindChanged()])
        {
            CertificateExpiry = security.FirstExpiry,
            Bundle = files.ReadBundle(),
        };
    }

    private IReadOnlyList<string> CheckSecurity(BrokerOptions next)
    {
        // No listener exports a meter with this name.
        using Meter unused = new(nameof(NextStart));
        try
        {
            NodeSecurity loaded = new(
                next, environment with { Loggers = NullLoggerFactory.Instance, NewMeter = _ => unused },
                () => throw new InvalidOperationException("No broker runs with these files."));
            return [.. loaded.ObjectionsToReplacing(security)];
        }
        catch (ConfigurationException refused)
        {
            return refused.Errors;
        }
    }

    private string Obstacle(string problem) => $"broker {running.Id} could not start again: {problem.TrimEnd('.')}";
}
