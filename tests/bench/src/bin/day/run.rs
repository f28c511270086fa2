//! The steps of a run, and what is measured around each.

use std::{
    net::SocketAddr,
    process::{Command, Stdio},
    thread::sleep,
    time::{Duration, Instant},
};

use anyhow::ensure;
use tertulia_bench::processes::{Kind, Processes, kernel_kib};

use crate::{
    Run,
    app::ClientKind,
    director::{CURRENT_WITHIN, NOTIFIED_WITHIN},
    groups::{Groups, Order},
    mix::Load,
    report::{Cpu, Memory, Rate, Report, Restart},
    tally::{Counts, now_ms},
    town,
};

/// Writes and notifications lag by up to so many seconds, so each load runs for that long before it is measured.
const LEAD_IN_S: u64 = 5;

pub fn run(client: ClientKind, (users, groups): (u32, u32), router: SocketAddr, run: &Run) -> anyhow::Result<Report> {
    let (processes, count) = (Processes::find(&run.data)?, groups);
    let before = resident_kib(&processes)?;
    let mut groups = Groups::start(count)?;
    // Wait until every group has restored its apps. Apps that connected meanwhile would overload the restore.
    wait_until(&mut groups, |current| current == 0)?;
    let connected = groups.ask::<usize>(&Order::Arrive)?.iter().sum();
    wait_until(&mut groups, |current| current == connected)?;
    let memory = Memory::each(before, resident_kib(&processes)?, connected);
    let faults = take_counts(&mut groups)?.faults;
    let mut report =
        Report { client, users, connected, mix: run.mix, memory, faults, restart: None, rates: Vec::new() };
    print!("{report}");

    if let Some(program) = &run.restart_with {
        let began = Instant::now();
        processes.kill_all(Kind::Router)?;
        wait_until(&mut groups, |current| current == 0)?;
        ensure!(Command::new(program).stdout(Stdio::null()).status()?.success(), "the routers did not start");
        wait_until(&mut groups, |current| current == connected)?;
        let restart = Restart { seconds: began.elapsed().as_secs(), retries: take_counts(&mut groups)?.faults };
        print!("{}", report.restart.insert(restart));
    }

    let processes = Processes::find(&run.data)?;
    let mut measure = |load: Load, warm_up, idle: &Cpu| -> anyhow::Result<Cpu> {
        let play = |seconds| Order::Play { mix: load.mix, rate: f64::from(load.per_s) / f64::from(count), seconds };
        groups.ask::<()>(&play(warm_up))?;
        let mut counts = Counts { faults: take_counts(&mut groups)?.faults, ..Counts::default() };
        let (began_ms, before) = (now_ms(), processes.cpu()?);
        let town = run.with_town.then(|| std::thread::spawn(move || town::chat(router, load.seconds)));
        groups.ask::<()>(&play(load.seconds))?;
        let used = less(&less(&processes.cpu()?, &before), idle);
        sleep(NOTIFIED_WITHIN);
        counts.add(take_counts(&mut groups)?);
        let mut notifications = std::fs::read_to_string(&run.notifications)?;
        if let Some(town) = town {
            notifications = town::report(&town.join().expect("the thread does not panic")?, &notifications)?;
        }
        let postgres_kib =
            processes.memory_kib()?.into_iter().find_map(|(name, kib)| kib.filter(|_| name == "postgres"));
        let measured = Rate::new(load, counts, (&used, postgres_kib.unwrap_or(0)), (&notifications, began_ms));
        print!("{measured}");
        report.rates.push(measured);
        Ok(used)
    };
    let load = |per_s| Load { what: "messages", per_s, seconds: run.seconds, mix: run.mix };
    for (nth, &per_s) in run.rates.iter().enumerate() {
        measure(load(per_s), if nth == 0 { run.warm_up } else { LEAD_IN_S }, &Cpu::new())?;
    }
    if run.each_action {
        let idle = measure(load(run.rates[0]).idle(), LEAD_IN_S, &Cpu::new())?;
        for action in load(run.rates[0]).each_action() {
            measure(action, LEAD_IN_S, &idle)?;
        }
    }
    Ok(report)
}

fn less(all: &Cpu, part: &Cpu) -> Cpu {
    all.iter().map(|(kind, time)| (*kind, time.saturating_sub(part.get(kind).copied().unwrap_or_default()))).collect()
}

/// The memory of the routers, of the nodes or the one process, and of the kernel.
fn resident_kib(processes: &Processes) -> anyhow::Result<[u64; 3]> {
    let nodes = processes.resident_kib(Kind::Node)? + processes.resident_kib(Kind::Server)?;
    Ok([processes.resident_kib(Kind::Router)?, nodes, kernel_kib()?])
}

fn take_counts(groups: &mut Groups) -> anyhow::Result<Counts> {
    let mut all = Counts::default();
    groups.ask(&Order::TakeCounts)?.into_iter().for_each(|counts| all.add(counts));
    Ok(all)
}

/// Waits for a number of current apps.
fn wait_until(groups: &mut Groups, is_reached: impl Fn(usize) -> bool) -> anyhow::Result<()> {
    let began = Instant::now();
    loop {
        let current = groups.ask::<usize>(&Order::CountCurrent)?.iter().sum();
        if is_reached(current) {
            return Ok(());
        }
        ensure!(began.elapsed() < CURRENT_WITHIN, "{current} apps are current: {:?}", take_counts(groups)?.faults);
        sleep(Duration::from_millis(250));
    }
}
