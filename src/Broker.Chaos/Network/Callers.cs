using System.Buffers.Binary;
using System.Globalization;
using System.Net;

namespace Broker.Chaos.Network;

/// <summary>Which broker a local connection comes from: the kernel knows whose socket it is.</summary>
internal static class Callers
{
    /// <summary>Nobody's number.</summary>
    public const int Unknown = 0;

    private const int LocalAddress = 1;
    private const int SocketNumber = 9;

    private static readonly string[] Tables = ["/proc/net/tcp", "/proc/net/tcp6"];

    /// <param name="caller">The remote end of an accepted connection.</param>
    /// <param name="processes">Each broker's process id.</param>
    public static int Find(IPEndPoint caller, IReadOnlyDictionary<int, int> processes)
    {
        string address = string.Create(
            CultureInfo.InvariantCulture,
            $"{BinaryPrimitives.ReadUInt32LittleEndian(caller.Address.MapToIPv4().GetAddressBytes()):X8}:"
            + $"{caller.Port:X4}");
        return (
            from table in Tables.Where(File.Exists)
            from line in File.ReadLines(table)
            where line.Contains(address, StringComparison.Ordinal)
            let fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            where fields[LocalAddress].EndsWith(address, StringComparison.Ordinal)
            from broker in processes
            where Holds(broker.Value, $"socket:[{fields[SocketNumber]}]")
            select broker.Key).FirstOrDefault(Unknown);
    }

    private static bool Holds(int process, string socket)
    {
        try
        {
            return Directory.EnumerateFiles($"/proc/{process}/fd").Any(file => new FileInfo(file).LinkTarget == socket);
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
