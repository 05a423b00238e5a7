using System.Diagnostics;

namespace Broker.Interop.Tests.Hosts.Deploying;

/// <summary>
/// A host of a <see cref="Site"/> that is a Debian system under QEMU, with systemd, sshd and sudo. Its only network is
/// the site's switch, and it writes only to a copy of the disk.
/// </summary>
internal sealed class VirtualMachine(Process qemu) : IDisposable
{
    public static async Task<VirtualMachine> StartAsync(Site site, string name)
    {
        Requires.That(File.Exists("/dev/net/tun"), "/dev/net/tun");
        Requires.LoopDevices();
        Requires.Installed("need_virtual_machine");
        string image = Requires.InRepository(".build/vm")!;
        await site.RunAsync(
            $$"""
            cd $SITE
            ssh-keygen -qt ed25519 -N '' -f key
            printf '%s\n' 'User operator1' "IdentityFile $SITE/key" 'BatchMode yes' 'StrictHostKeyChecking accept-new' \
                "UserKnownHostsFile $SITE/known_hosts" 'LogLevel ERROR' 'ServerAliveInterval 30' >ssh_config
            cat >setup <<END
            echo {{name}} >/etc/hostname
            echo '$(grep . hosts)' >/etc/hosts
            printf '[Match]\nType=ether\n[Network]\nAddress=%s/24\nLinkLocalAddressing=no\n' \
                {{site.Network.Assign(name)}} >/etc/systemd/network/site.network
            systemctl enable systemd-networkd
            useradd --create-home --password '*' operator1
            echo 'operator1 ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/operator1
            mkdir /home/operator1/.ssh
            echo '$(cat key.pub)' >/home/operator1/.ssh/authorized_keys
            END
            cp --sparse=always '{{image}}/disk' disk
            mkdir root
            unshare --mount sh -ec 'mount -o loop disk root; chroot root sh -e <setup; umount root'
            ip tuntap add dev vm mode tap
            ip link set vm master switch up
            """);
        VirtualMachine machine = new(site.Start(
            $"""
            exec qemu-system-x86_64 -nodefaults -display none -serial file:$SITE/console -accel tcg -smp 2 -m 2048 \
                -kernel '{image}/vmlinuz' -initrd '{image}/initrd.img' -drive file=$SITE/disk,format=raw,if=virtio \
                -append 'root=/dev/vda rw console=ttyS0 quiet mitigations=off' -device virtio-rng-pci \
                -nic tap,ifname=vm,script=no,downscript=no,model=virtio-net-pci -monitor stdio
            """));
        try
        {
            await site.RunAsync($"until ssh {name} true; do kill -0 {machine.Id}; sleep 2; done");
            return machine;
        }
        catch
        {
            machine.Dispose();
            throw;
        }
    }

    private int Id => qemu.Id;

    /// <summary>Presses the reset button, so the machine loses its page cache.</summary>
    public async Task ResetAsync()
    {
        await qemu.StandardInput.WriteLineAsync("system_reset");
        await qemu.StandardInput.FlushAsync();
    }

    public void Dispose()
    {
        qemu.Kill();
        qemu.WaitForExit();
        qemu.Dispose();
    }
}
