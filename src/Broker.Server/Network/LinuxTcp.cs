using System.Net.Sockets;
using Broker.Storage;

namespace Broker.Server.Network;

/// <summary>What Linux lets a connection say about its packets. Elsewhere nothing happens.</summary>
internal static class LinuxTcp
{
    private const int Tcp = 6;
    private const int CorkOption = 3;
    private const int QuickAckOption = 12;

    private static ReadOnlySpan<byte> On => [1, 0, 0, 0];

    /// <summary>Holds for what has been received; Linux forgets the wish, so it is told each time.</summary>
    public static void AcknowledgeNow(Socket socket) => Set(socket, QuickAckOption);

    /// <summary>Keeps what is sent next for <see cref="EndWithWhatIsCorked"/>, for 0.2 s at most.</summary>
    public static void Cork(Socket socket) => Set(socket, CorkOption);

    /// <summary>Sends the end in one packet with what was kept.</summary>
    public static void EndWithWhatIsCorked(Socket socket)
    {
        try
        {
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            // Nobody is left to hear it.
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
            // The connection has ended: whoever receives or sends next is told.
        }
    }
}
