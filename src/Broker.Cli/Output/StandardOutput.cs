using System.Runtime.InteropServices;

namespace Broker.Cli.Output;

/// <summary>
/// Detects that the reader of standard output has exited, as <c>head</c> does. .NET ignores that error on writes, and
/// a command that waits for records may never write again.
/// </summary>
internal static class StandardOutput
{
    private const short PollOut = 0x4;
    private const short PollErrorOrHangUp = 0x8 | 0x10;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    public static bool IsClosed
    {
        get
        {
            var output = new PollDescriptor { Descriptor = 1, Events = PollOut };
            return !OperatingSystem.IsWindows()
                && Poll(ref output, 1, 0) > 0 && (output.ReturnedEvents & PollErrorOrHangUp) != 0;
        }
    }

    /// <summary>Runs <paramref name="print"/>, and cancels it without an error when the output closes.</summary>
    public static async Task WhileOpenAsync(Func<CancellationToken, Task> print, CancellationToken token)
    {
        using var open = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task printing = Task.Run(() => print(open.Token), token);
        while (await Task.WhenAny(printing, Task.Delay(CheckInterval, CancellationToken.None)) != printing)
        {
            if (IsClosed)
                await open.CancelAsync();
        }

        if (!printing.IsCanceled || !IsClosed)
            await printing;
    }

    [DllImport("libc", EntryPoint = "poll")]
    private static extern int Poll(ref PollDescriptor descriptors, nuint count, int timeoutMs);

    [StructLayout(LayoutKind.Sequential)]
    private struct PollDescriptor
    {
        public int Descriptor;
        public short Events;
        public short ReturnedEvents;
    }
}
