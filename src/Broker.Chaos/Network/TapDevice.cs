using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text;
using Broker.Chaos.Clusters;
using Microsoft.Win32.SafeHandles;

namespace Broker.Chaos.Network;

/// <summary>A network card whose cable ends in this program. It is gone with it.</summary>
internal sealed partial class TapDevice
{
    private const string Driver = "/dev/net/tun";
    private const int LongestFrame = 64 * 1024;

    // struct ifreq: a name, then flags.
    private const int RequestSize = 40;
    private const int FlagsAt = 16;
    private const ulong SetInterface = 0x400454CA; // TUNSETIFF
    private const short WholeFrames = 0x0002 | 0x1000; // IFF_TAP | IFF_NO_PI

    private readonly SafeFileHandle _device;
    private readonly byte[] _buffer = new byte[LongestFrame];

    public TapDevice(string name)
    {
        _device = File.OpenHandle(Driver, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        byte[] request = new byte[RequestSize];
        Encoding.ASCII.GetBytes(name, request);
        BitConverter.TryWriteBytes(request.AsSpan(FlagsAt), WholeFrames);
        Check(Control(_device, SetInterface, request));
    }

    /// <summary>Waits for the next frame that the kernel sends here.</summary>
    public byte[] Read() => _buffer[..(int)Check(Read(_device, _buffer, _buffer.Length))];

    /// <summary>To the kernel, as if it came in over the cable.</summary>
    public void Write(byte[] frame) => Check(Write(_device, frame, frame.Length));

    private static nint Check(nint result) => result >= 0
        ? result
        : throw new ClusterException($"{Driver}: {new Win32Exception(Marshal.GetLastPInvokeError()).Message}");

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, ulong request, byte[] argument);

    // .NET's own calls refuse to read from what can't seek.
    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    private static partial nint Read(SafeFileHandle file, byte[] buffer, nint length);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint Write(SafeFileHandle file, byte[] buffer, nint length);
}
