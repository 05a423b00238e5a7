using System.Net.Sockets;
using Broker.Storage;

namespace Broker.Server.Network;

/// <summary>Linux-specific TCP socket options. On other platforms, setting them does nothing.</summary>
internal static class LinuxTcp
{
    private const int Tcp = 6;
    private const int CorkOption = 3;
    private const int QuickAckOption = 12;

    private static ReadOnlySpan<byte> On => [1, 0, 0, 0];

    /// <summary>Acknowledges the received bytes. TCP_QUICKACK is not permanent, so it is set each time.</summary>
    public static void AcknowledgeNow(Socket socket) => Set(socket, QuickAckOption);

    /// <summary>Holds back the next sends until <see cref="EndWithWhatIsCorked"/>, for at most 0.2 s.</summary>
    public static void Cork(Socket socket) => Set(socket, CorkOption);

    /// <summary>Sends the FIN in the same packet as the corked data.</summary>
    public static void EndWithWhatIsCorked(Socket socket)
    {
        try
        {
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            // The connection is already closed.
        }
    }

    private static void Set(Socket socket, int option)
    {
        if (HostPlatform.UsesPortableIo)
            return;

        try
        {
            socket.SetRawSocketOption(Tcp, option, On);
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            // The connection has ended. The next receive or send reports that.
        }
    }
}
