using Broker.Storage;

namespace Broker.Server.Health;

/// <summary>The values are sent to peers.</summary>
internal enum DiskState : byte
{
    Healthy = 0,
    Slow = 1,
    Hung = 2,
}

/// <summary>
/// Decides from samples whether a disk is hung or far slower than its peers' (docs/design/failure-detection.md). The
/// deadline is divided into ten windows, and a window's latency is the age of its oldest operation. All durations are
/// in samples.
/// </summary>
internal sealed class DiskAssessment(TimeSpan deadline)
{
    public static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(100);

    private const int Windows = 10;

    /// <summary>The other windows are left for the next probe of an idle disk, and for the elections.</summary>
    private const int WindowsToFail = 7;
    private const int WindowsToRecover = 5;
    private const int SlowFactor = 4;
    private const int MaxRelapses = 6;
    private const int WindowsToForgetRelapses = 600;

    private readonly int[] _latencies = new int[Windows];
    private long _samples;
    private DiskSample _worst;
    private int _goodWindows;
    private int _relapses = -1;

    public int WindowSamples { get; } = Math.Max(1, (int)(deadline / SampleInterval / Windows));

    public DiskState State { get; private set; }

    /// <summary>The operation that last confirmed a state other than healthy.</summary>
    public DiskSample Cause { get; private set; }

    /// <summary>
    /// What peers compare their disks with: the third worst recent window. It rises sooner and falls later than a
    /// broker's verdict on itself, so disks that slow down together never see each other as fast.
    /// </summary>
    public int Latency { get; private set; }

    /// <summary>Whether the disk has been slow enough lately to be compared with the peers'.</summary>
    public bool IsSuspect => State != DiskState.Healthy || IsFarSlower(_latencies.Max(), 0);

    public static bool IsFarSlower(int latency, int other) => latency / SlowFactor >= Math.Max(1, other);

    public bool IsHung(in DiskSample sample) => sample.Age >= WindowsToFail * WindowSamples;

    /// <param name="sample">The next sample.</param>
    /// <param name="peerLatency">The latency that most peers stay within; null if none has reported.</param>
    /// <returns>Whether the sample completed a window.</returns>
    public bool Add(in DiskSample sample, int? peerLatency)
    {
        if (sample.Age > _worst.Age)
            _worst = sample;
        if (IsHung(sample))
            Confirm(DiskState.Hung);
        if (++_samples % WindowSamples != 0)
            return false;
        _latencies[_samples / WindowSamples % Windows] = _worst.Age;
        Latency = _latencies.OrderDescending().ElementAt(2);
        EndWindow(peerLatency);
        _worst = default;
        return true;
    }

    private void EndWindow(int? peerLatency)
    {
        bool IsSlow(int latency) => peerLatency is { } peers && IsFarSlower(latency, peers);

        // A single operation that spans all of those windows is about to count as hung instead.
        bool staysSlow = IsSlow(_worst.Age) && _latencies.Count(IsSlow) >= WindowsToFail
            && _worst.Age <= (WindowsToFail - 1) * WindowSamples;
        _goodWindows++;
        switch (State)
        {
            // A disk leaves a state only below half of the latency at which it enters it.
            case DiskState.Hung when 2L * _worst.Age >= WindowsToFail * WindowSamples:
                _goodWindows = 0;
                break;
            case DiskState.Slow when IsSlow(_worst.Age):
                Confirm(DiskState.Slow);
                break;
            case DiskState.Slow when IsSlow(2 * _worst.Age):
                _goodWindows--;
                break;
            case DiskState.Hung when _goodWindows < WindowsToRecover:
                break;

            // A disk that is slow only under a leader's load recovers whenever its broker stops leading.
            case DiskState.Slow when _goodWindows < WindowsToRecover << _relapses:
                break;
            default:
                State = DiskState.Healthy;
                if (_goodWindows >= WindowsToForgetRelapses)
                    (_relapses, _goodWindows) = (-1, 0);
                if (staysSlow)
                {
                    _relapses = Math.Min(_relapses + 1, MaxRelapses);
                    Confirm(DiskState.Slow);
                }

                break;
        }
    }

    private void Confirm(DiskState state) => (State, Cause, _goodWindows) = (state, _worst, 0);
}
