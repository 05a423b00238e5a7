using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Broker.Chaos.Network;

/// <summary>The ports of a TCP connection on 127.0.0.1, as one of its two sockets sees them.</summary>
internal readonly record struct SocketPorts(int Local, int Remote);

/// <summary>Finds the inodes of loopback TCP sockets in the kernel's tables. Needs no privileges.</summary>
internal static partial class SocketTable
{
    // socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG); see sock_diag(7).
    private const int Netlink = 16;
    private const int Datagrams = 2 | 0x80000;
    private const int SockDiag = 4;

    private const ushort DiagByFamily = 20;
    private const int RequestSize = 72;
    private const int InodeAt = 84;

    private static readonly string[] Tables = ["/proc/net/tcp", "/proc/net/tcp6"];

    /// <summary>A kernel without sock_diag reports every socket as missing, even one that exists.</summary>
    public static bool HasLookup { get; } = CanFindListener();

    /// <summary>Leaves out the sockets that do not exist.</summary>
    public static Dictionary<SocketPorts, uint> InodesOf(IReadOnlySet<SocketPorts> sockets) =>
        HasLookup ? LookUp(sockets) : Scan(sockets);

    /// <summary>Reads the tables of all sockets, which takes long on a busy host.</summary>
    public static Dictionary<SocketPorts, uint> Scan(IReadOnlySet<SocketPorts> sockets)
    {
        Dictionary<SocketPorts, uint> inodes = [];
        foreach (string line in Tables.Where(File.Exists).SelectMany(table => File.ReadLines(table).Skip(1)))
        {
            string[] fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            SocketPorts ports = new(PortOf(fields[1]), PortOf(fields[2]));
            if (sockets.Contains(ports) && uint.Parse(fields[9], CultureInfo.InvariantCulture) is > 0 and var inode)
                inodes[ports] = inode;
        }

        return inodes;

        static int PortOf(string address) =>
            int.Parse(address.AsSpan(address.Length - 4), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
    }

    private static bool CanFindListener()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        return LookUp([new SocketPorts(((IPEndPoint)listener.LocalEndpoint).Port, 0)]).Count == 1;
    }

    /// <summary>One hash lookup for each socket, however many the host has.</summary>
    private static Dictionary<SocketPorts, uint> LookUp(IEnumerable<SocketPorts> sockets)
    {
        Dictionary<SocketPorts, uint> inodes = [];
        int descriptor = Open(Netlink, Datagrams, SockDiag);
        if (descriptor < 0)
            return inodes;
        using SafeFileHandle kernel = new(descriptor, ownsHandle: true);
        byte[] response = new byte[1024];
        foreach (SocketPorts ports in sockets)
        {
            if (Write(kernel, RequestFor(ports), RequestSize) == RequestSize
                && Read(kernel, response, response.Length) >= InodeAt + sizeof(uint)
                && BitConverter.ToUInt16(response, 4) == DiagByFamily)
            {
                inodes[ports] = BitConverter.ToUInt32(response, InodeAt);
            }
        }

        return inodes;
    }

    /// <summary>An nlmsghdr and an inet_diag_req_v2. It also finds an IPv6 socket with mapped addresses.</summary>
    private static byte[] RequestFor(SocketPorts ports)
    {
        byte[] request = new byte[RequestSize];
        BitConverter.TryWriteBytes(request, RequestSize);
        BitConverter.TryWriteBytes(request.AsSpan(4), DiagByFamily);
        BitConverter.TryWriteBytes(request.AsSpan(6), (ushort)1); // NLM_F_REQUEST
        request[16] = 2; // AF_INET
        request[17] = (byte)ProtocolType.Tcp;
        request.AsSpan(20, 4).Fill(0xFF); // in any state
        BinaryPrimitives.WriteUInt16BigEndian(request.AsSpan(24), (ushort)ports.Local);
        BinaryPrimitives.WriteUInt16BigEndian(request.AsSpan(26), (ushort)ports.Remote);
        IPAddress.Loopback.TryWriteBytes(request.AsSpan(28), out _);
        IPAddress.Loopback.TryWriteBytes(request.AsSpan(44), out _);
        request.AsSpan(64, 8).Fill(0xFF); // INET_DIAG_NOCOOKIE
        return request;
    }

    [LibraryImport("libc", EntryPoint = "socket")]
    private static partial int Open(int family, int type, int protocol);

    [LibraryImport("libc", EntryPoint = "read")]
    private static partial nint Read(SafeFileHandle socket, [Out] byte[] buffer, nint length);

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint Write(SafeFileHandle socket, byte[] buffer, nint length);
}
