// The sample people's pictures are painted here, so that the page carries none.

const [WIDTH, HEIGHT] = [1200, 800];
const SHORE = 560;

const SCENES = [
  {
    name: "lake-morning.jpg",
    sky: ["#6db3e8", "#fdf1d6"],
    sun: "#fffdf2",
    sunY: 220,
    ridges: ["#9dbbd3", "#6b93ad", "#3d6a70", "#22484a"],
  },
  {
    name: "lake-dusk.jpg",
    sky: ["#3a2a68", "#ffa15c"],
    sun: "#ffe9b0",
    sunY: 330,
    ridges: ["#b5607a", "#7f426f", "#4d2c5a", "#271b3b"],
  },
];

/** @returns {Promise<File>[]} */
export function paint() {
  return SCENES.map(async (scene) => {
    const canvas = new OffscreenCanvas(WIDTH, HEIGHT);
    landscape(/** @type {OffscreenCanvasRenderingContext2D} */ (canvas.getContext("2d")), scene);
    return new File([await canvas.convertToBlob({ type: "image/jpeg", quality: 0.9 })], scene.name, {
      type: "image/jpeg",
    });
  });
}

/**
 * @param {OffscreenCanvasRenderingContext2D} brush
 * @param {typeof SCENES[number]} scene
 */
function landscape(brush, { sky, sun, sunY, ridges }) {
  const gradient = brush.createLinearGradient(0, 0, 0, SHORE * 0.8);
  sky.forEach((colour, index) => gradient.addColorStop(index, colour));
  brush.fillStyle = gradient;
  brush.fillRect(0, 0, WIDTH, HEIGHT);
  brush.fillStyle = sun;
  brush.arc(WIDTH * 0.62, sunY, 64, 0, 2 * Math.PI);
  brush.fill();
  ridges.forEach((colour, layer) => {
    brush.fillStyle = colour;
    brush.beginPath();
    brush.moveTo(0, SHORE);
    for (let x = 0; x <= WIDTH; x += 6) {
      const peaks = [1, 2.3, 5.1, 11].reduce(
        (sum, pace) => sum + (1 - Math.abs(Math.sin((x * pace) / 330 + layer * 1.9 * pace))) / pace,
        0,
      );
      brush.lineTo(x, Math.min(SHORE, 400 + layer * 50 - peaks * (130 - layer * 24)));
    }
    brush.lineTo(WIDTH, SHORE);
    brush.fill();
  });
  // The lake mirrors the land.
  brush.setTransform(1, 0, 0, -0.6, 0, SHORE * 1.6);
  brush.globalAlpha = 0.75;
  brush.drawImage(brush.canvas, 0, 0, WIDTH, SHORE, 0, 0, WIDTH, SHORE);
}
