using System.Globalization;
using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Processes;

internal sealed class Clock : Fault
{
    private static readonly string[] Libraries =
    [
        "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1",
        "/usr/lib/aarch64-linux-gnu/faketime/libfaketimeMT.so.1",
        "/usr/lib/faketime/libfaketimeMT.so.1", "/usr/lib64/faketime/libfaketimeMT.so.1",
    ];

    private IReadOnlyList<Node> _wrong = [];
    private double _skew;
    private bool _usesTls;

    public static string? Library => Array.Find(Libraries, File.Exists);

    public override string Name => "clock";

    public override string Description => "the wall clock jumps forward or backward by up to days, or runs too fast";

    public override Needs Needs => Needs.FakeTime;

    public override string? Effect => _skew < 0.5 ? null : $"a broker reported a clock error of {_skew:0} s";

    // Only TLS depends on the wall clock: a broker rejects certificates that are not valid yet.
    public override int Impairs(int victims, int brokers) => _usesTls ? victims : 0;

    public override Task PrepareAsync(Rig rig)
    {
        _usesTls = rig.Cluster.Connection.Tls is not null;
        string library = Library
            ?? throw new ClusterException("'clock' needs libfaketime: install the package of that name");
        foreach (Node node in rig.Cluster.Nodes)
        {
            File.WriteAllText(FileOf(node), "+0");
            node.Preload(
                library,
                $"FAKETIME_TIMESTAMP_FILE={FileOf(node)}",
                "FAKETIME_CACHE_DURATION=1",
                "FAKETIME_DONT_FAKE_MONOTONIC=1",
                "DONT_FAKE_MONOTONIC=1");
        }

        return Task.CompletedTask;
    }

    public override Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _wrong = victims;

        // Seconds as often as days: each order of magnitude meets another time-out.
        double seconds = Math.Pow(10, dice.NextDouble() * 6) * (dice.Next(2) == 0 ? 1 : -1);
        string time = dice.Next(4) == 0
            ? "+0 x1.3"
            : string.Create(CultureInfo.InvariantCulture, $"{seconds:+0.0;-0.0}");
        foreach (Node node in victims)
        {
            File.WriteAllText(FileOf(node), time);
        }

        return Task.FromResult(time);
    }

    public override async Task EndAsync(Rig rig)
    {
        string[] metrics = ["broker_clock_skew_seconds", "broker_clock_uncertainty_seconds"];
        double?[] errors = await Task.WhenAll(
            _wrong.SelectMany(node => metrics.Select(metric => rig.Cluster.ReadMetricAsync(node, metric))));
        _skew = errors.Select(error => Math.Abs(error ?? 0)).DefaultIfEmpty().Max();
        foreach (Node node in _wrong)
        {
            File.WriteAllText(FileOf(node), "+0");
        }
    }

    private static string FileOf(Node node) => $"{node.Home}.clock";
}
