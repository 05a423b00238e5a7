using System.Collections.Concurrent;

namespace Broker.Storage;

/// <summary>
/// The file systems that a <see cref="PosixFileSystem"/> has used. syncfs flushes only one, and a link or a mount can
/// put any file on another. Thread-safe.
/// </summary>
internal sealed class UsedVolumes : IDisposable
{
    // A descriptor reports only write-back errors that happen after it was opened, so each stays open to the end.
    private readonly ConcurrentDictionary<ulong, Volume> _byDevice = [];

    // On overlayfs a file can have another device number than its directory.
    private readonly ConcurrentDictionary<ulong, bool> _fileDevices = [];

    /// <summary>Call before the file is written.</summary>
    public void AddFile(int descriptor, string path)
    {
        ulong device = Libc.DeviceOf(descriptor, path);
        if (_fileDevices.ContainsKey(device))
            return;

        AddDirectory(Path.GetDirectoryName(PosixFileSystem.TargetOf(path))!);
        _fileDevices[device] = true;
    }

    public void AddDirectory(string path)
    {
        ulong device = Libc.Describe(path).Device;
        if (_byDevice.ContainsKey(device))
            return;

        int descriptor = PosixFileSystem.OpenDirectory(path);
        if (!_byDevice.TryAdd(device, new Volume(descriptor, path, new FlushGate())))
            Libc.Close(descriptor);
    }

    /// <param name="flush">Takes a directory's descriptor and path.</param>
    public void FlushEach(Action<int, string> flush)
    {
        foreach (Volume volume in _byDevice.Values)
            volume.Gate.Run(each => flush(each.Descriptor, each.Path), volume);
    }

    public void Dispose()
    {
        foreach (ulong device in _byDevice.Keys)
        {
            if (_byDevice.TryRemove(device, out Volume? volume))
                Libc.Close(volume.Descriptor);
        }
    }

    private sealed record Volume(int Descriptor, string Path, FlushGate Gate);
}
