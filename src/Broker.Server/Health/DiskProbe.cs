using Broker.Replication;
using Broker.Storage;

namespace Broker.Server.Health;

/// <summary>Writes to an idle disk, so that a fault or a recovery is detected before a client is affected.</summary>
internal sealed class DiskProbe : IDisposable
{
    private readonly IFileSystem _files;
    private readonly string _path;
    private readonly Action<Exception> _fatal;
    private readonly ILoop _loop;
    private readonly byte[] _sector = new byte[512];
    private volatile bool _isStopped;

    public DiskProbe(IFileSystem files, string directory, IScheduler scheduler, Action<Exception> fatal)
    {
        _files = files;
        _path = Path.Combine(directory, "probe");
        _fatal = fatal;
        _loop = scheduler.CreateLoop("disk-probe", LoopKind.Disk, Run);
    }

    /// <summary>Never blocks.</summary>
    public void Signal() => _loop.Signal();

    public void Dispose()
    {
        _isStopped = true;
        _loop.Dispose();
    }

    private void Run()
    {
        try
        {
            using IFile file = _files.Open(_path, FileMode.OpenOrCreate);
            file.Write(_sector, 0);
            file.Flush();
            file.Read(_sector, 0);
        }
        catch (FlushFailedException failure) when (!_isStopped)
        {
            Dispose();
            _fatal(failure);
        }
        catch (Exception failure) when (failure is StorageException or IOException)
        {
            // A full or read-only disk has responded. The logs report those faults.
        }
    }
}
