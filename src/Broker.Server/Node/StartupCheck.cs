using System.Net;
using System.Net.Sockets;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Security.Sasl;
using Broker.Storage;

namespace Broker.Server.Node;

/// <summary>
/// Finds the problems that a broker would fail on or warn about on this machine. It writes no file and accepts no
/// connection, so it can run while the broker that it checks is running.
/// </summary>
internal static class StartupCheck
{
    /// <summary>The problems, apart from those that the constructor of <see cref="BrokerNode"/> reports.</summary>
    public static IReadOnlyList<string> Run(BrokerOptions options, BrokerEnvironment environment)
    {
        List<string> problems = CheckAddresses(options, _ => IsRunning(environment.Files, options.DataDirectory));
        problems.AddRange(CheckData(options, environment.Files));
        problems.AddRange(SecurityCheck.PeerWarnings(options));
        if (options.Security.Tokens is { } tokens && SigningKeys.CheckFile(tokens) is { } problem)
            problems.Add(problem);
        return problems;
    }

    /// <summary>Inside a running broker: the addresses and the data directory that would fail its next start.</summary>
    public static IReadOnlyList<string> RunBeside(
        BrokerOptions running, BrokerOptions next, BrokerEnvironment environment) =>
    [
        .. CheckAddresses(next, port => BindsOf(running).Any(each => each.Bind?.Port == port)),
        .. (next.DataDirectory, next.Id) == (running.DataDirectory, running.Id)
            ? []
            : CheckData(next, environment.Files),
    ];

    private static string[] CheckData(BrokerOptions options, IFileSystem files)
    {
        try
        {
            DataDirectory.Verify(files, options.DataDirectory, options.Id);
            return [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [$"data.dir: {e.Message}"];
        }
    }

    private static (string Key, HostAndPort? Bind)[] BindsOf(BrokerOptions options) =>
    [
        .. options.Listeners.Select(each => (ListenerSettings.BindKey(each.Name), (HostAndPort?)each.Bind)),
        ("peer.bind", options.PeerBind),
        ("http.bind", options.HttpBind),
        ("amqp.bind", options.Amqp.Bind),
        (SchemaRegistrySettings.Bind.Key, options.SchemaRegistry.Bind),
        ("http.probe.bind", options.Security.ProbeBind),
    ];

    /// <param name="isOwn">Whether a port that is in use belongs to the broker, which frees it when it stops.</param>
    private static List<string> CheckAddresses(BrokerOptions options, Func<int, bool> isOwn)
    {
        (string Key, HostAndPort? Bind)[] binds = BindsOf(options);
        List<string> problems = [];
        List<(string Key, IPEndPoint Address)> taken = [];
        foreach ((string key, HostAndPort? bind) in binds.Where(each => each.Bind is not null))
        {
            try
            {
                using Socket socket = ListenSockets.Bind(bind!.Value);
                var address = (IPEndPoint)socket.LocalEndPoint!;
                if (bind.Value.Port != 0 && taken.Find(each => Overlap(each.Address, address)).Key is { } other)
                    problems.Add($"{key}: {bind} overlaps with {other}; use a different port.");
                taken.Add((key, address));
            }
            catch (SocketException e)
            {
                if (e.SocketErrorCode != SocketError.AddressAlreadyInUse || !isOwn(bind!.Value.Port))
                    problems.Add($"{key}: cannot bind {bind}: {ListenSockets.Explain(e)}.");
                else if (Array.Find(binds, each => each.Bind == bind).Key is var first && first != key)
                    problems.Add($"{key}: {bind} overlaps with {first}; use a different port.");
            }
        }

        return problems;
    }

    private static bool Overlap(IPEndPoint left, IPEndPoint right) =>
        left.Port == right.Port && (Covers(left.Address, right.Address) || Covers(right.Address, left.Address));

    private static bool Covers(IPAddress bound, IPAddress other) => bound.Equals(other)
        || bound.Equals(IPAddress.IPv6Any)
        || (bound.Equals(IPAddress.Any) && other.AddressFamily == AddressFamily.InterNetwork);

    private static bool IsRunning(IFileSystem files, string directory)
    {
        string path = Path.Combine(directory, "lock");
        try
        {
            if (!files.FileExists(path))
                return false;

            using IDisposable? held = files.TryLock(path);
            return held is null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
