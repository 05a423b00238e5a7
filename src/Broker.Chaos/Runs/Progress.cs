using System.Diagnostics;
using System.Globalization;

namespace Broker.Chaos.Runs;

/// <summary>
/// Tells how a run goes on: in one line that changes on a terminal, in a line now and then elsewhere.
/// </summary>
internal sealed class Progress(Func<string> state)
{
    private static readonly TimeSpan Often = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Seldom = TimeSpan.FromSeconds(10);

    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly Lock _gate = new();
    private readonly bool _isTerminal = !Console.IsOutputRedirected;

    /// <summary>A line that stays.</summary>
    public void Say(string text)
    {
        lock (_gate)
        {
            Console.WriteLine(_isTerminal ? $"\r{Elapsed}  {text}\e[K" : $"{Elapsed}  {text}");
        }
    }

    public async Task RunAsync(CancellationToken until)
    {
        using PeriodicTimer turns = new(_isTerminal ? Often : Seldom);
        try
        {
            while (await turns.WaitForNextTickAsync(until))
            {
                Show();
            }
        }
        catch (OperationCanceledException)
        {
            Show();
        }
    }

    private string Elapsed => Stopwatch.GetElapsedTime(_started).ToString(@"h\:mm\:ss", CultureInfo.InvariantCulture);

    private void Show()
    {
        lock (_gate)
        {
            Console.Write(_isTerminal ? $"\r{Elapsed}  {state()}\e[K" : $"{Elapsed}  {state()}\n");
        }
    }
}
